/* Conversion between the stored form of an object and the form in an API version. Most versions are
 * the stored form: then nothing is copied, and `own` stays empty. */
#ifndef LOGSHIP_API_ENCODING_VERSIONS_H
#define LOGSHIP_API_ENCODING_VERSIONS_H

#include "kube/conversion/convert.h"
#include "proto/schema/causes.h"

/* The stored form, with the version's own defaults. Points into `doc` or `own`. */
struct mp version_to_stored(const struct kind_version *v, struct mp doc, struct buf *own);
/* The version's form. Points into `doc` or `own`. */
struct mp version_from_stored(const struct kind_version *v, struct mp doc, struct buf *own);
/* Changes the causes' field names from the stored form to the version's. */
void version_rename_fields(const struct kind_version *v, struct causes *causes);

#endif
