/* Planning an erasure: which documents of an object are old, and which entries of the log hold them. Reads the
 * log on the thread of history/query/past_thread.h.
 *
 * What the object holds now stays, in older versions too: it is not past yet. All objects that ever had the
 * name count. */
#ifndef LOGSHIP_HISTORY_ERASURE_PLAN_H
#define LOGSHIP_HISTORY_ERASURE_PLAN_H

#include "history/index/past_log.h"
#include "proto/log/erasure.h"

struct seal_keys;

struct erasure_plan {
    const struct kind *kind;
    struct str ns, name;
    const char *until; /* a moment (proto/scalar/moment.h); NULL: now */
    struct mp fields;  /* names of fields; MP_END: everything */
    struct str by;     /* the user */
    int64_t now_ms;
    uint64_t after;    /* the revision of the erasure before */
    uint64_t at_least; /* a revision that has to be on the disk */
    const struct seal_keys *seal_key;
    char keeps_shared[16]; /* a master that is not known to erase shared documents, or "" */
    /* The result. */
    struct doc *body;    /* an erasure */
    struct buf versions; /* struct plan_version: what loses a document */
    uint64_t documents;
    struct error err;
};
struct plan_version {
    uint64_t revision;
    int64_t time_ms;
};

/* E_NOTFOUND: there was no such object. E_CONFLICT: what is to be erased is still its value. E_TOOBIG: more
 * than one erasure can name. */
int erasure_plan(struct erasure_plan *p, struct past_log *log);
void erasure_plan_free(struct erasure_plan *p);

#endif
