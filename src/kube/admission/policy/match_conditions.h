/* The matchConditions of webhooks and policies: expressions that all must be true, else the webhook is
 * not called, or the policy not evaluated.
 *
 * They are compiled once, never change, and may be shared by threads. One that does not compile, since
 * it was stored by a server that knew more, counts as an error when it is evaluated. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_MATCH_CONDITIONS_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_MATCH_CONDITIONS_H

#include "base/error.h"
#include "kube/admission/policy/policy_input.h"

struct match_conditions;

/* `list`: the field matchConditions. NULL with err->code 0: it is empty, and everything matches.
 * Conditions of webhooks see no params. */
struct match_conditions *match_conditions_compile(struct mp list, struct error *err);
/* The same for a policy, which may have a paramKind. */
struct match_conditions *match_conditions_of_policy(struct mp list, bool has_params,
                                                    struct error *err);
void match_conditions_free(struct match_conditions *m); /* or NULL */

enum match_result {
    MATCH_YES,
    MATCH_NO,    /* at least one is false, whatever the others are */
    MATCH_ERROR, /* none is false, but not all could be evaluated: the failurePolicy decides */
};
/* `m`: or NULL, which always matches. `err` gets the errors in Kubernetes' words. */
enum match_result match_conditions_evaluate(const struct match_conditions *m,
                                            const struct policy_input *in, struct error *err);
/* The same with errors of any length. */
enum match_result match_conditions_explain(const struct match_conditions *m,
                                           const struct policy_input *in, struct buf *wrong);

#endif
