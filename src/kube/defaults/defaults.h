/* Fills in defaults for the fields that a document omits. A built-in kind gets the values and functions listed in
 * defaults.tsv, and a custom resource gets the defaults in its schema. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* Appends `doc`, which must be in the stored form, with its defaults filled in. */
void defaults_apply(const struct kind *kind, struct mp doc, struct buf *out);
/* Works like defaults_apply for one part of a built-in object. */
void defaults_apply_type(const struct type *type, struct mp value, struct buf *out);
/* Works like defaults_apply, but with the legacy behavior that a pod template with hostNetwork also gets default host
 * ports. `old` is the stored document or MP_END. If `old` has the same template without host ports, they are not added,
 * because the changed template would replace all pods. */
void defaults_apply_legacy(const struct kind *kind, struct mp doc, struct mp old, struct buf *out);
/* Appends `doc`, which is in an API version other than the stored one, with the defaults that are specific to that
 * version filled in. */
void defaults_apply_version(const struct kind_version *version, struct mp doc, struct buf *out);
