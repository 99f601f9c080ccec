/* The records that a base keyframe has before its state (past_drop.h), in this order. Pure.
 *
 *   ["n", drop]                      which past is not kept
 *   ["c", revision, caller]          callers that entries behind the keyframe may refer to (callers.h)
 *   ["k", revision, time, entry, before, after]    changes that are kept longer, by ascending revisions
 *
 * A kept change cannot be folded, since the events around it are gone. So it has its object as it found and as it
 * left it: nil, or [object, body, status or nil] as object_encode and doc_store write them. `entry` has the event
 * alone, with its caller, and with {} for the documents that `after` has. */
#ifndef LOGSHIP_PROTO_LOG_KEPT_CHANGE_H
#define LOGSHIP_PROTO_LOG_KEPT_CHANGE_H

#include "proto/log/event.h"

#define BASE_RECORD_DROP   "n"
#define BASE_RECORD_CALLER "c"
#define BASE_RECORD_CHANGE "k"

/* Is it one of the three, and no part of the state? */
bool base_record_is(struct mp tag);

struct kept_change {
    uint64_t revision;
    int64_t time_ms;
    struct str entry;
    struct mp before, after;
};
/* Looks at the outside only. False: it is another record, or damaged. */
bool kept_change_open(struct str record, struct kept_change *out);
/* Its event, as entry_find gives it, with the documents of `after`. */
int kept_change_find(const struct kept_change *c, entry_wants_fn *wants, entry_event_fn *fn,
                     void *ctx, struct error *err);
/* `before` or `after` as a new reference, or NULL. */
int kept_version_read(struct mp version, struct object **out, struct error *err);

/* txn->client is its caller. */
void kept_entry_write(uint64_t revision, int64_t time_ms, const struct txn *txn,
                      const struct event *e, struct buf *out);
/* Takes revision, time and entry from `c`. */
void kept_change_write(const struct kept_change *c, struct object *before, struct object *after,
                       struct buf *out);

#endif
