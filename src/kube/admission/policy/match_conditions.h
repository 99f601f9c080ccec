/* The matchConditions of admission webhooks and policies. All of these CEL expressions must be true for the webhook to
 * be called or the policy to be evaluated.
 *
 * The conditions are compiled once and are then immutable, so threads may share them. A condition that does not
 * compile, because a server with more features stored it, counts as an error when it is evaluated. */
#pragma once

#include "base/error.h"
#include "kube/admission/policy/policy_input.h"

struct match_conditions;

/* Compiles the matchConditions field of a webhook, whose expressions cannot use `params`. If the list is empty, returns
 * NULL with err->code set to 0, and every request matches. If the list is too long, returns NULL with an error. */
struct match_conditions *match_conditions_compile(struct mp list, struct error *err);
/* Like match_conditions_compile, but for a policy. `has_params` says whether the policy has a paramKind. */
struct match_conditions *match_conditions_of_policy(struct mp list, bool has_params,
                                                    struct error *err);
void match_conditions_free(struct match_conditions *m); /* `m` may be NULL. */

enum match_result {
    MATCH_YES,
    MATCH_NO, /* At least one condition is false, even if others fail with errors. */
    /* No condition is false, but at least one could not be evaluated. The failurePolicy decides what happens. */
    MATCH_ERROR,
};
/* Evaluates the conditions for a request. If `m` is NULL, every request matches. For MATCH_ERROR, `err` receives the
 * errors, worded as in Kubernetes. */
enum match_result match_conditions_evaluate(const struct match_conditions *m,
                                            const struct policy_input *in, struct error *err);
/* Like match_conditions_evaluate, but appends the errors to `wrong`, so that their length is not limited. */
enum match_result match_conditions_explain(const struct match_conditions *m,
                                           const struct policy_input *in, struct buf *wrong);
