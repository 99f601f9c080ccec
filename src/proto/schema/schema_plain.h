/* Normalizes documents to the form in which Kubernetes itself serializes them. It does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* PLAIN_LEGACY writes a missing creationTimestamp as null, as Kubernetes did until 1.33. */
enum plain_form { PLAIN_CURRENT, PLAIN_LEGACY };

/* Appends the document with its keys in alphabetical order. It omits unknown fields and values that count as missing:
 * null and, for most types, "", 0, false and empty lists. A missing field that Kubernetes always serializes is written
 * as its zero value. Equivalent documents produce identical bytes, unless one of them lacks a default. */
void schema_plain(const struct type *type, struct mp doc, enum plain_form form, struct buf *out);
