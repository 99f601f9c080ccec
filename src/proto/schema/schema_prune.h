/* Checks a client's document against its type in the schema, and normalizes it. This is the first step for the body of
 * every write, and defaulting and validation rely on it. It does no I/O. */
#pragma once

#include "base/error.h"
#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

/* Appends the document to `out` with quantities, times and base64 strings in canonical form. It drops unknown fields,
 * null fields, and the empty values that Kubernetes cannot distinguish from a missing field. The path of each unknown
 * field is added to `unknown`, which may be NULL. If a value has the wrong type, it appends nothing and returns
 * E_INVALID ("spec.replicas: expected an integer, got a string"). */
int schema_prune(const struct type *type, struct mp doc, struct buf *out, struct causes *unknown,
                 struct error *err);
