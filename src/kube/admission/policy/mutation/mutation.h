/* The mutations of a MutatingAdmissionPolicy: patches that expressions make.
 *
 * `JSONPatch` gives a list of operations; if a `test` among them fails, nothing changes. `ApplyConfiguration`
 * gives the fields to set, which are merged into the object as by server-side apply; lists, maps and objects
 * that are one value cannot be set, since whatever the expression left out would be lost. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_MUTATION_MUTATION_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_MUTATION_MUTATION_H

#include "base/error.h"
#include "kube/admission/policy/policy.h"
#include "proto/schema/schema.h"

/* What is changed. */
struct mutation_target {
    const struct type *type; /* of the objects, in the version that the policy asked for */
    /* Appends the object as it would be stored: checked, with defaults; each mutation sees what the one
     * before made. NULL: it is taken as it is. */
    int (*adopt)(void *context, struct mp changed, struct buf *out, struct error *err);
    void *context;
    /* A configuration may change parts of what atomic.tsv lists, as in earlier releases. Kubernetes refuses that. */
    bool has_legacy_behavior;
};

/* Applies all mutations to in->object. `out`: gets the changed object; stays empty if it is as before.
 * Without an object there is nothing to do. */
void mutation_apply(const struct policy *p, const struct policy_binding *b,
                    const struct policy_input *in, const struct mutation_target *target,
                    struct buf *out, struct policy_result *result);

#endif
