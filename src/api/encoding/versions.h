/* Converts an object between its stored form and its form in an API version. Most versions equal the stored form, in
 * which case nothing is copied and the `own` buffer stays empty. */
#pragma once

#include "kube/conversion/convert.h"
#include "proto/schema/causes.h"

/* Returns the stored form of `doc`, after applying the version's own defaults. The result points into `doc` or
 * `own`. */
struct mp version_to_stored(const struct kind_version *v, struct mp doc, struct buf *own);
/* Returns the stored document `doc` in the version's form. The result points into `doc` or `own`. */
struct mp version_from_stored(const struct kind_version *v, struct mp doc, struct buf *own);
/* Translates the field paths in the causes from the stored form to the version's form. */
void version_rename_fields(const struct kind_version *v, struct causes *causes);
