/* A capsule: one namespace over some time, as a state and a log of its own behind it. Pure.
 *
 *   extract.h   makes one of a cluster's log
 *   mask.h      replaces personal data and credentials in it
 *   unpack.h    makes the directory of a master of it
 *
 *   file = "logship capsule\n", msgpack, BLAKE2b-256 of both
 *   msgpack = {the members of capsule_head, "state": [record of a keyframe ...], "log": [entry ...]}
 *
 * It is not compressed, so that grep shows what somebody gives away. The digest finds damage; it does not say who has
 * written the file. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_CAPSULE_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_CAPSULE_H

#include "actors/objects/world/world.h"
#include "proto/record/record.h"

enum { CAPSULE_BYTES_MAX = 256 << 20 };

struct capsule_head {
    char ns[256];
    int64_t from_ms, until_ms;
    bool cut; /* it begins later than was asked for: the older past was not kept */
    bool masked;
    uint64_t hidden_objects, hidden_changes; /* that the maker may not read */
    bool made_up_nodes;                      /* Nodes were hidden: only their names are true */
};

struct capsule {
    struct capsule_head head;
    struct world *state;    /* at the beginning. Its cluster is the capsule's own */
    struct record_list log; /* finished entries, as binary values */
    uint64_t revision;      /* of the last event */
    struct entry_writer open;
    struct entry_head open_head; /* of the entry that the open one's events come from */
};

/* An empty one. Its first event will have the revision after this one, which is not 0. */
struct capsule *capsule_new(const struct capsule_head *head, const char *cluster,
                            uint64_t revision);
void capsule_free(struct capsule *c); /* NULL is fine */

/* Adds a version like `o` to the state, with this name, place and documents; takes over their references. */
struct object_texts {
    struct str ns, name, node;
};
void capsule_put(struct capsule *c, const struct object *o, struct object_texts texts,
                 struct doc *body, struct doc *status);
/* Adds an event under the next revision. Those with the same `head` share an entry. The caller is txn->caller.doc. */
void capsule_add(struct capsule *c, const struct entry_head *head, const struct txn *txn,
                 const struct event *e);
void capsule_finish(struct capsule *c); /* after the last capsule_add */
/* Drops the events after this revision. */
void capsule_cut(struct capsule *c, uint64_t revision);

/* for (struct mp_iter it = capsule_entries(c); mp_iter_next(&it);) ... it.value.s ... */
struct mp_iter capsule_entries(const struct capsule *c);
int capsule_events(const struct capsule *c, entry_event_fn *fn, void *ctx, struct error *err);
/* Every object of a world, kind by kind. */
void capsule_each_object(struct world *w, void (*fn)(void *ctx, const struct object *o), void *ctx);

void capsule_write(const struct capsule *c, struct buf *out);
/* E_INVALID: this is no capsule. E_CORRUPT: it is damaged. E_UNSUPPORTED: a newer build wrote it. */
int capsule_read(struct str file, struct capsule **out, struct error *err);

#endif
