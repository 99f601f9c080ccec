/* From an object as it was to the body of the request that brings it back: without what the cluster
 * gives each object anew. Pure. */
#ifndef LOGSHIP_CLI_PAST_RESTORE_BODY_H
#define LOGSHIP_CLI_PAST_RESTORE_BODY_H

#include "cli/past/ask/catalog.h"

/* Of the live objects with these uids, and of restored ones: what an owner's old uid is now. NULL:
 * there is no such object any more. */
typedef const char *owner_uid_fn(void *ctx, struct str old_uid);

/* Puts the body for POST into `out`, which is empty. References to owners that are gone are left out,
 * because the cluster would delete the object for their sake. */
void restore_new_body(const struct api_type *t, struct mp past, owner_uid_fn *owner, void *ctx,
                      struct buf *out);
/* The same for PUT, over the live object: what the cluster gave that one stays. */
void restore_changed_body(const struct api_type *t, struct mp past, struct mp live,
                          struct buf *out);
/* Appends the manifest for 'kubectl apply'. live: MP_END if there is no such object now. */
void restore_manifest(const struct api_type *t, struct mp past, struct mp live, owner_uid_fn *owner,
                      void *ctx, struct buf *out);

#endif
