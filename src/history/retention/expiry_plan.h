/* Events and Leases that are older than the policy allows lose their content. That is an erasure
 * (proto/log/erasure.h), so the entries stay in the log, and chain and states are proved as before. Any thread. */
#ifndef LOGSHIP_HISTORY_RETENTION_EXPIRY_PLAN_H
#define LOGSHIP_HISTORY_RETENTION_EXPIRY_PLAN_H

#include "actors/objects/world/world.h"
#include "history/retention/policy.h"
#include "store/store.h"

#define RETENTION_USER "system:keep-past"

struct expiry_plan {
    const struct keep_policy *policy;
    int64_t now_ms;
    uint64_t from;            /* the first entry to look at */
    uint64_t committed;       /* the world's entry, */
    uint64_t head, after;     /* its revision, and its last erasure, which these files have had */
    struct doc_index present; /* bodies that objects still have: they stay */
    /* The result. */
    struct doc *body; /* an erasure; NULL: nothing has expired */
    uint64_t next;    /* `from` of the next plan */
    bool more;        /* is left than one plan takes */
};

/* The shortest age of what expires; KEEP_FOREVER: nothing does. */
int64_t expiry_age_ms(const struct keep_policy *p);
/* On the world's thread. */
void expiry_plan_begin(struct expiry_plan *p, struct world *w);
int expiry_plan(struct expiry_plan *p, struct store *s, struct error *err);
void expiry_plan_free(struct expiry_plan *p);

#endif
