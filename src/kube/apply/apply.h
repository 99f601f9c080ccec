/* Server-side apply merges a configuration into the live object, and tracks which manager owns which field.
 *
 * The applier owns all fields in its configuration. Changing a field that another manager owns is a conflict, unless
 * the apply is forced, in which case the other manager loses the field. A field in the applier's previous configuration
 * is removed if the new one lacks it and no other manager owns it. These functions do no I/O; the caller runs admission
 * on the result and stores it. */
#pragma once

#include "kube/apply/managed.h"
#include "proto/schema/causes.h"

struct apply {
    struct writer writer;
    bool force;
    /* The live object in the writer's version, with its managedFields, or MP_END if it does not exist. */
    struct mp live;
    /* The client's configuration, without managedFields. Its structure has already been checked. */
    struct mp config;
};

/* Appends the resulting object to `out` and its new managedFields to `managed`. The metadata in `out` still has the old
 * managedFields. Returns E_INVALID if a list in the configuration has a duplicate element. If there are conflicts, it
 * appends nothing, adds a cause for each field to `conflicts`, and returns E_CONFLICT. */
int apply_config(const struct apply *a, struct buf *out, struct buf *managed,
                 struct causes *conflicts, struct error *err);

/* Appends the error message for the conflicts, such as 'Apply failed with 1 conflict: conflict with "a" using apps/v1:
 * .spec.replicas'. */
void apply_conflict_message(const struct causes *conflicts, struct buf *out);
