/* The list of a cluster's masters as it is stored in a log entry (raft/members/roster.h), and the operations that
 * change the list. This code does no I/O.
 *
 * Each master holds one of nine member slots and has an ID that is never reused. A learner receives the log but does
 * not vote yet. The list changes in steps, and each step adds or removes at most one voter. Every majority of the
 * voters before a step therefore overlaps with every majority after it (docs/internals/consensus.md). */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <stdint.h>

enum {
    MEMBER_SLOTS = 9,
    MEMBER_ADDRESS_MAX = 264,     /* The size includes the terminating NUL. */
    MEMBER_LIST_BYTES_MAX = 2800, /* The maximum size of an encoded list. */
};

enum member_role { MEMBER_NONE, MEMBER_LEARNER, MEMBER_VOTER };

/* The kind of change that produced a list. It is recorded for readers of the log. */
enum member_step {
    MEMBER_ADDED = 1,
    MEMBER_PROMOTED,
    MEMBER_REMOVED,
    MEMBER_MOVED,
    MEMBER_REPLACED,
    /* The masters of another site have taken over. This is not a step that Raft makes (history/sites). */
    MEMBER_FOUNDED,
};

struct member_seat {
    uint64_t id; /* The master's ID, or 0 if the slot is free. */
    enum member_role role;
    /* The ID of the lost master that this master replaced, or 0 if there is none. */
    uint64_t replaces;
    /* The host:port at which the other masters reach this master. */
    char address[MEMBER_ADDRESS_MAX];
};

struct member_list {
    /* The index of the log entry that holds the list, or 0 for the cluster's initial masters. */
    uint64_t index;
    uint64_t last_id; /* The highest ID that was ever assigned. */
    int64_t time_ms;
    /* The branch of the log whose masters these are (proto/node/branch_path.h), or 0 before the first change of site.
     * Masters of different branches never form a quorum, although their IDs may be equal. */
    uint64_t branch;
    /* The change that produced this list, or 0 for the cluster's initial list, which is in no log entry. */
    enum member_step step;
    uint64_t subject;                       /* The ID of the master that `step` affected. */
    struct member_seat slots[MEMBER_SLOTS]; /* Slot n is stored at index n - 1. */
};

/* Returns the slot of a master that was added to the list. The initial masters of a cluster may be in other slots. */
static inline uint64_t member_slot_of(uint64_t id)
{
    return (id - 1) % MEMBER_SLOTS + 1;
}
/* Returns the master's slot, or 0 if the ID is not listed. */
uint64_t member_list_find(const struct member_list *l, uint64_t id);
unsigned member_list_voters(const struct member_list *l);

/* Each of the following functions applies one step to the list, or fails with a message for the operator. They return
 * E_EXISTS if the step was already applied, E_NOTFOUND if there is no such master, and E_CONFLICT if the last voter
 * would be removed or a master would move to another master's address.
 *
 * member_list_add adds a learner with the next ID. It returns E_EXISTS and the master's ID if the address is already
 * listed, and E_FULL if there are already nine masters. member_list_replace removes a master and adds a learner with
 * the next ID at the same address. */
int member_list_add(struct member_list *l, const char *address, uint64_t *out_id,
                    struct error *err);
int member_list_promote(struct member_list *l, uint64_t id, struct error *err);
int member_list_remove(struct member_list *l, uint64_t id, struct error *err);
int member_list_move(struct member_list *l, uint64_t id, const char *address, struct error *err);
int member_list_replace(struct member_list *l, uint64_t id, uint64_t *out_id, struct error *err);
/* Returns whether `next` is one safe step from `l`. At most one voter may be added or removed, one voter must remain,
 * and a new master must be a learner with an unused ID. */
bool member_list_is_step(const struct member_list *l, const struct member_list *next);

void member_list_write(const struct member_list *l, struct buf *out);
/* Returns E_INVALID if the bytes are not a valid list. */
MUST_CHECK int member_list_read(struct str bytes, struct member_list *out, struct error *err);
