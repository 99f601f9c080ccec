/* A ValidatingAdmissionPolicy or MutatingAdmissionPolicy.
 *
 * It is compiled once from its document and never changes, so that threads can share it. It acts where a
 * binding names it, and is evaluated for each binding and each object of parameters. Whether its rules
 * match the request is decided before. An expression that does not compile, since a server that knew
 * more stored it, gives an error in each evaluation: then failurePolicy decides.
 *
 *     struct policy_result result = {0};
 *     policy_validate(p, &binding, &input, &result);    for all that match
 *     if (result.code) ...
 *     policy_result_free(&result);
 *
 * Mutations are in mutation/mutation.h. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_H

#include "kube/admission/policy/policy_input.h"
#include "kube/admission/policy/policy_result.h"

struct policy;

/* `spec`: that of a policy of either kind. */
struct policy *policy_compile(struct str name, struct mp spec);
void policy_free(struct policy *p); /* or NULL */

struct policy_binding {
    struct str name;
    struct mp actions; /* validationActions */
};

/* Adds what the validations and audit annotations say. */
void policy_validate(const struct policy *p, const struct policy_binding *b,
                     const struct policy_input *in, struct policy_result *result);

/* The policy cannot be evaluated: its kind of parameters is unknown, or the binding finds none. Refuses
 * the request, unless failurePolicy is Ignore. `b`: NULL if it follows from the policy itself. */
void policy_misconfigured(const struct policy *p, const struct policy_binding *b, const char *why,
                          struct policy_result *result);

#endif
