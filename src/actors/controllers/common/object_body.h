/* Helpers for the parts of object bodies that several controllers read or write: owner references and generated
 * names. */
#pragma once

#include "actors/system/system.h"
#include "proto/object/owners.h"

/* Returns a new body that consists of {"metadata": {}}. */
struct doc *body_empty(void);

/* Writes the prefix followed by five random characters to `out`, as Kubernetes does for metadata.generateName. The
 * result is truncated if it does not fit. */
void body_generate_name(struct system *s, struct str prefix, char *out, size_t size);

/* --- metadata.ownerReferences --- */

/* Returns whether the body has an owner reference to `owner`, whether or not it is marked as the controller. */
bool body_has_owner(const struct doc *body, const struct object *owner);
/* These functions return a copy of the body with `owner` as its controller, or without any reference to `owner`. The
 * caller releases the result with doc_unref. */
struct doc *body_with_controller(const struct doc *body, const struct object *owner);
struct doc *body_without_owner(const struct doc *body, const struct object *owner);
