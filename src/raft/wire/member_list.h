/* The masters of a cluster, as an entry of the log lists them (members/roster.h). Pure.
 *
 * Each master holds one of nine member slots, under an id that no other master ever had. A learner
 * gets the log and has no vote yet. A list changes in steps, each of which makes one voter more or one
 * less at most. So every majority of the voters before has a master in common with every majority
 * after it (docs/internals/consensus.md). */
#ifndef LOGSHIP_RAFT_WIRE_MEMBER_LIST_H
#define LOGSHIP_RAFT_WIRE_MEMBER_LIST_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    MEMBER_SLOTS = 9,
    MEMBER_ADDRESS_MAX = 264,     /* with the final NUL */
    MEMBER_LIST_BYTES_MAX = 2800, /* as it is written */
};

enum member_role { MEMBER_NONE, MEMBER_LEARNER, MEMBER_VOTER };

/* What a list changed; for who reads the log. */
enum member_step {
    MEMBER_ADDED = 1,
    MEMBER_PROMOTED,
    MEMBER_REMOVED,
    MEMBER_MOVED,
    MEMBER_REPLACED
};

struct member_seat {
    uint64_t id; /* 0: nobody holds the slot */
    enum member_role role;
    uint64_t replaces;                /* id of the lost master whose place it took; 0: none */
    char address[MEMBER_ADDRESS_MAX]; /* host:port, for the other masters */
};

struct member_list {
    uint64_t index;   /* of the entry that holds it; 0: the masters with which the cluster began */
    uint64_t last_id; /* the highest id that was ever given out */
    int64_t time_ms;
    enum member_step step; /* 0: no entry of the log holds this list, it is how the cluster began */
    uint64_t subject;      /* id of the master that the step was about */
    struct member_seat slots[MEMBER_SLOTS]; /* by slot - 1 */
};

/* The slot of a master that was added; the first masters of a cluster may have others. */
static inline uint64_t member_slot_of(uint64_t id)
{
    return (id - 1) % MEMBER_SLOTS + 1;
}
uint64_t member_list_find(const struct member_list *l, uint64_t id); /* its slot; 0: not listed */
unsigned member_list_voters(const struct member_list *l);

/* The steps. Each changes the list, or refuses with a sentence for the operator. E_EXISTS: it was done
 * before. E_NOTFOUND: no such master. E_CONFLICT: the last voter would go, or the address is taken.
 * add: a learner with the next id. E_FULL: there are nine masters.
 * replace: a learner with the next id takes over the address. */
int member_list_add(struct member_list *l, const char *address, uint64_t *out_id,
                    struct error *err);
int member_list_promote(struct member_list *l, uint64_t id, struct error *err);
int member_list_remove(struct member_list *l, uint64_t id, struct error *err);
int member_list_move(struct member_list *l, uint64_t id, const char *address, struct error *err);
int member_list_replace(struct member_list *l, uint64_t id, uint64_t *out_id, struct error *err);
/* Is `next` one safe step away from `l`? */
bool member_list_is_step(const struct member_list *l, const struct member_list *next);

void member_list_write(const struct member_list *l, struct buf *out);
int member_list_read(struct str bytes, struct member_list *out, struct error *err); /* E_INVALID */

#endif
