/* Supports the migration to server-side apply from client-side apply, where kubectl keeps its last configuration in an
 * annotation. This header is internal to src/kube/apply. */
#pragma once

#include "kube/apply/apply.h"

/* Returns the fields that still have the values of kubectl's last client-side apply. kubectl may take them over without
 * a conflict. For any other manager, the set is empty. */
struct fieldset apply_client_side_fields(struct arena *a, const struct apply *in);
/* Appends `next`. If kubectl is the applier and `next` has the last-applied-configuration annotation, that annotation
 * is updated to the new configuration, unless the configuration sets the annotation itself. */
void apply_client_side_update(const struct apply *in, struct mp next, struct buf *out);
