/* Patches, as pure functions from documents to documents. The result is appended to `out` as
 * msgpack; on failure `out` is unchanged. E_INVALID: the patch itself is wrong. E_NOTFOUND: it does
 * not apply to this target, since a test failed or a path is missing. E_TOOBIG: it would take too
 * much work. */
#ifndef LOGSHIP_KUBE_PATCH_PATCH_H
#define LOGSHIP_KUBE_PATCH_PATCH_H

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* JSON patch, RFC 6902. */
int patch_json(struct mp target, struct mp operations, struct buf *out, struct error *err);
/* Whether patch_json failed since the target has another value than a test wants. */
bool patch_failed_test(const struct error *err);
/* JSON merge patch, RFC 7386. */
int patch_merge(struct mp target, struct mp patch, struct buf *out, struct error *err);
/* Kubernetes' strategic merge patch, by the patch strategies of the type's fields. Directives:
 * $patch (replace, delete, merge), $retainKeys, $setElementOrder/x, $deleteFromPrimitiveList/x. */
int patch_strategic(const struct type *type, struct mp target, struct mp patch, struct buf *out,
                    struct error *err);

#endif
