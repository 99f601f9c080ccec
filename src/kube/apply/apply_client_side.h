/* Migration from client-side apply, where kubectl keeps its last configuration in an annotation, to
 * server-side apply. Internal to src/kube/apply. */
#ifndef LOGSHIP_KUBE_APPLY_APPLY_CLIENT_SIDE_H
#define LOGSHIP_KUBE_APPLY_APPLY_CLIENT_SIDE_H

#include "kube/apply/apply.h"

/* The fields that still have the values of kubectl's last client-side apply: kubectl may take them
 * over without a conflict. Empty for other managers. */
struct fieldset apply_client_side_fields(struct arena *a, const struct apply *in);
/* Appends `next`. If kubectl applies and `next` has the annotation, it gets the new
 * configuration. */
void apply_client_side_update(const struct apply *in, struct mp next, struct buf *out);

#endif
