/* Applies the mutations of a MutatingAdmissionPolicy, which are patches computed by CEL expressions.
 *
 * A `JSONPatch` expression returns a list of operations. If a `test` operation among them fails, nothing changes. An
 * `ApplyConfiguration` expression returns the fields to set, which are merged into the object as in server-side apply.
 * It cannot set atomic lists, maps or objects, because any member that it left out would be lost. */
#pragma once

#include "base/error.h"
#include "kube/admission/policy/policy.h"
#include "proto/schema/schema.h"

/* Describes the object that mutations are applied to. */
struct mutation_target {
    const struct type *type; /* The object's type, in the version that the policy requested. */
    /* Checks and defaults the result of a mutation, and appends the object as it would be stored. The next mutation
     * starts from that object. If this is NULL, each result is used as it is. */
    int (*adopt)(void *context, struct mp changed, struct buf *out, struct error *err);
    void *context;
    /* An ApplyConfiguration may change parts of the values that atomic.tsv lists, as older versions of Logship allow.
     * Kubernetes rejects such changes. */
    bool has_legacy_behavior;
};

/* If the policy's matchConditions hold, applies all its mutations to in->object and appends the changed object to
 * `out`. Nothing is appended if the object is unchanged, or if the request has no object. An error in a condition or a
 * mutation records a denial in `result`, unless failurePolicy is Ignore. */
void mutation_apply(const struct policy *p, const struct policy_binding *b,
                    const struct policy_input *in, const struct mutation_target *target,
                    struct buf *out, struct policy_result *result);
