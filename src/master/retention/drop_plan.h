/* The leader's look at its log: is it longer than the policy allows, and up to where does it go then? Any thread. */
#ifndef LOGSHIP_MASTER_RETENTION_DROP_PLAN_H
#define LOGSHIP_MASTER_RETENTION_DROP_PLAN_H

#include "master/retention/policy.h"
#include "store/store.h"

/* `committed`: an entry that is. *out: the body of a PastDropped, or NULL: nothing is due, which is found quickly. */
int drop_plan(struct store *s, const struct keep_policy *p, int64_t now_ms, uint64_t committed,
              struct doc **out, struct error *err);

#endif
