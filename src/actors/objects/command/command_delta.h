/* Shortens an encoded command for forwarding. An update mostly repeats the current version of its object, which the
 * leader has too, so the command is sent as a delta against that version. These functions do no I/O. */
#pragma once

#include "proto/object/object.h"

/* Appends the short form of `encoded`. Returns false and appends nothing if it would save little. */
MUST_CHECK bool command_delta_make(const struct object *base, struct str encoded, struct buf *out);

/* Returns the current version of an object, or NULL. */
typedef const struct object *command_base_fn(void *ctx, const struct kind *kind, istr ns,
                                             struct str name);
/* Appends the encoded command. Returns false if the input is damaged, or if `find` does not return exactly the version
 * that was its base. */
MUST_CHECK bool command_delta_apply(struct str bytes, command_base_fn *find, void *ctx,
                                    struct buf *out);
