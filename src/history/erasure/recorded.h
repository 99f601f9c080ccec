/* Erasures that the log holds: the events Erased. */
#ifndef LOGSHIP_HISTORY_ERASURE_RECORDED_H
#define LOGSHIP_HISTORY_ERASURE_RECORDED_H

#include "proto/log/erasure.h"
#include "proto/log/event.h"
#include "store/store.h"

struct recorded_erasure {
    uint64_t revision;
    int64_t time_ms;
    const struct kind *kind; /* of the object */
    char *ns, *name;         /* ns NULL: none */
    struct request_id request;
    struct doc *body;
    struct erasure erasure; /* slices of the body */
};

/* Copies an event. E_CORRUPT: it is damaged. */
int recorded_take(struct recorded_erasure *out, const struct entry_head *head,
                  const struct txn *txn, uint64_t revision, const struct event *e,
                  struct error *err);
/* Reads the one of this revision. E_NOTFOUND: the log lacks it. */
int recorded_load(struct recorded_erasure *out, struct store *s, uint64_t revision,
                  struct error *err);
void recorded_free(struct recorded_erasure *r);

#endif
