/* Server-side apply: merges a configuration into the live object and tracks which manager owns
 * which field.
 *
 * The applier owns all fields of its configuration. Changing a field that another manager owns is a
 * conflict, unless the apply is forced: then the other manager loses the field. A field that the
 * applier's last configuration had is removed if the new one lacks it and no other manager owns it.
 * Pure functions; the caller admits and stores the result. */
#ifndef LOGSHIP_KUBE_APPLY_APPLY_H
#define LOGSHIP_KUBE_APPLY_APPLY_H

#include "kube/apply/managed.h"
#include "proto/schema/causes.h"

struct apply {
    struct writer writer;
    bool force;
    struct mp live;   /* in the writer's version, with managedFields; MP_END: there is no object */
    struct mp config; /* from the client, with checked structure and without managedFields */
};

/* Appends the next object (its metadata still has the old managedFields) and its new managedFields.
 * E_INVALID: the configuration has an element twice. E_CONFLICT: `conflicts` gets a cause for each
 * field, and nothing is appended. */
int apply_config(const struct apply *a, struct buf *out, struct buf *managed,
                 struct causes *conflicts, struct error *err);

/* Appends "Apply failed with 1 conflict: conflict with "a" using apps/v1: .spec.replicas". */
void apply_conflict_message(const struct causes *conflicts, struct buf *out);

#endif
