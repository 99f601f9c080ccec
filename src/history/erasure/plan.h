/* Plans an erasure by finding the old documents of an object and the log entries that hold them. It reads the log on
 * the history thread (history/query/past_thread.h).
 *
 * The object's current values are never erased, not even from older versions, because they are not history yet. The
 * erasure covers every object that has ever had the name. */
#pragma once

#include "history/index/past_log.h"
#include "proto/log/erasure.h"

struct seal_keys;

struct erasure_plan {
    const struct kind *kind;
    struct str ns, name;
    /* Only versions up to this point in time (proto/scalar/moment.h) are erased. NULL means now. */
    const char *until;
    /* The names of the fields to erase, or MP_END to erase whole documents. */
    struct mp fields;
    struct str by; /* The user who requested the erasure. */
    int64_t now_ms;
    uint64_t after;    /* The revision of the previous erasure. */
    uint64_t at_least; /* Planning waits until this revision is on the local disk. */
    const struct seal_keys *seal_key;
    /* The name of a master that is not known to support erasing shared documents, or "" if all do. */
    char keeps_shared[16];
    bool keeps_deltas; /* The cluster has FEATURE_ERASED_DELTAS. */
    /* The remaining fields hold the result. */
    struct doc *body; /* The body of the Erased event (proto/log/erasure.h). */
    /* An array of struct plan_version, with the versions that lose a document. */
    struct buf versions;
    uint64_t documents;
    /* The most that the log grows before compression, and the room (store/room.h) that a master with files like this
     * one's needs for that, a new keyframe and the copy of one file. */
    uint64_t growth_bytes, needed_bytes;
    /* If this is not 0, a lost entry may have had a version of the object that keyframes up to this revision keep. */
    uint64_t doubt_until;
    struct error err;
};
struct plan_version {
    uint64_t revision;
    int64_t time_ms;
};

/* Plans the erasure and fills in the result fields of `p`. Returns E_NOTFOUND if the object never existed, E_CONFLICT
 * if the values to erase are still current, and E_TOOBIG if there are more than one erasure can list. */
int erasure_plan(struct erasure_plan *p, struct past_log *log);
void erasure_plan_free(struct erasure_plan *p);
