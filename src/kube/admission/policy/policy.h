/* A compiled ValidatingAdmissionPolicy or MutatingAdmissionPolicy.
 *
 * A policy is compiled once from its document and is then immutable, so threads can share it. It takes effect through
 * the bindings that refer to it, and is evaluated once for each binding and parameter object. The caller first decides
 * whether the policy's rules match the request. An expression that does not compile, because a server with more
 * features stored it, fails in every evaluation, and failurePolicy decides what happens.
 *
 *     struct policy_result result = {0};
 *     policy_validate(p, &binding, &input, &result);    for each matching policy and binding
 *     if (result.code) ...
 *     policy_result_free(&result);
 *
 * Mutations are applied by mutation/mutation.h. */
#pragma once

#include "kube/admission/policy/policy_input.h"
#include "kube/admission/policy/policy_result.h"

struct policy;

/* Compiles the spec of a validating or mutating policy. The caller frees the result with policy_free. */
struct policy *policy_compile(struct str name, struct mp spec);
void policy_free(struct policy *p); /* `p` may be NULL. */

struct policy_binding {
    struct str name;
    struct mp actions; /* The binding's validationActions. */
};

/* Evaluates the policy's validations and audit annotations for one binding, and adds the outcome to `result`. */
void policy_validate(const struct policy *p, const struct policy_binding *b,
                     const struct policy_input *in, struct policy_result *result);

/* Reports that the policy cannot be evaluated, because its paramKind is unknown or the binding finds no parameter
 * object. This denies the request, unless failurePolicy is Ignore. `b` is NULL if the problem is in the policy
 * itself. */
void policy_misconfigured(const struct policy *p, const struct policy_binding *b, const char *why,
                          struct policy_result *result);
