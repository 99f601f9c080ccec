/* Applies JSON patches, merge patches and strategic merge patches to documents. These functions do no I/O. They append
 * the result to `out` as msgpack, and leave `out` unchanged on failure.
 *
 * E_INVALID means that the patch itself is malformed. E_NOTFOUND means that it does not apply to this target, because a
 * test failed or a path is missing. E_TOOBIG means that applying it would take too much work. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Applies a JSON patch (RFC 6902). Returns E_CONFLICT if a `test` operation finds a different value. */
int patch_json(struct mp target, struct mp operations, struct buf *out, struct error *err);
/* Applies a JSON merge patch (RFC 7386). */
int patch_merge(struct mp target, struct mp patch, struct buf *out, struct error *err);
/* Applies a Kubernetes strategic merge patch, using the patch strategies of the fields of `type`. The supported
 * directives are $patch (replace, delete or merge), $retainKeys, $setElementOrder/FIELD and
 * $deleteFromPrimitiveList/FIELD. */
int patch_strategic(const struct type *type, struct mp target, struct mp patch, struct buf *out,
                    struct error *err);
/* Works like patch_strategic, but has these faults of kube-apiserver too, which a patch from kubectl can run into:
 * $setElementOrder must name a merge key as often as the patch has it, directives stay in a value that is new, and
 * elements that the patch does not name can move. */
int patch_strategic_exactly(const struct type *type, struct mp target, struct mp patch,
                            struct buf *out, struct error *err);
