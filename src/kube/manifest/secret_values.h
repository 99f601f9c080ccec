/* Decides which parts of an object may hold the values of Secrets, and hides them. This code does no I/O. */
#pragma once

#include "proto/object/object.h"

/* With the value "true", this request header asks for a response without such values. It is not a parameter, because
 * older masters reject unknown parameters. */
#define HIDE_SECRETS_HEADER "Hide-Secrets"
#define SECRET_VALUE_HIDDEN "(hidden)"

/* Returns true for a Secret, and for a ConfigMap in which Helm stores the manifests of a release. */
bool secret_values_are_in(const struct kind *kind, struct str name);
bool secret_values_are_in_resource(struct str resource, struct str name);

/* Returns whether this annotation of such an object is known not to hold a copy of its data. */
bool secret_values_is_harmless_annotation(struct str key);

/* These functions take the path of a field of such an object, such as `data.password`. */
bool secret_values_is_data(struct str path);
bool secret_values_is_data_or_copy(struct str path);

/* Appends the annotations of such an object, with every value hidden that may be a copy of its data. */
void secret_values_hide_annotations(struct mp annotations, struct buf *out);
/* Appends the manifest or body of such an object, with its data and those annotations hidden. All keys stay. */
void secret_values_hide(struct mp manifest, struct buf *out);
/* Hides a Secret likewise, but each value becomes the Base64 of as many asterisks as it had bytes. */
void secret_values_blank(struct mp secret, struct buf *out);
