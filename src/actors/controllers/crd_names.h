/* Decides which of the names in a CustomResourceDefinition's spec are accepted, by checking them for conflicts within
 * the API group. */
#pragma once

#include "actors/controllers/common/actor_index.h"

/* An index of the CRDs that request or hold each name in an API group. A zero-initialized index is empty. */
struct crd_names {
    struct actor_index wanted;   /* The CRDs by the names in spec.names. */
    struct actor_index accepted; /* The CRDs by the names in status.acceptedNames. */
};

/* Updates the index for a change of a CRD. Either version may be NULL. Unless `affected` is NULL, it appends the CRDs
 * that request a name which this CRD has acquired or released. */
void crd_names_changed(struct crd_names *index, struct world *w, const struct object *before,
                       const struct object *after, struct actor_list *affected);
void crd_names_clear(struct crd_names *index);

/* Returns a new reference to the CRD's status with its accepted names and its conditions.
 * A name is not accepted if another CRD or a built-in kind in the same group has it. If nothing changes, the result
 * equals the current status. */
struct doc *crd_names_status(const struct crd_names *index, const struct object *crd,
                             bool is_legacy, int64_t now_s);
