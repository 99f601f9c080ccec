/* Serializes the result of a CEL expression as part of a document. */
#pragma once

#include "base/error.h"
#include "kube/cel/run.h"

/* The output is limited to the maximum size of a request, because a small value can contain another value many
 * times. */
enum { CEL_WRITE_MAX = 3 << 20 };

/* Appends the value as msgpack. Timestamps and durations become strings, and bytes become base64. Returns E_INVALID if
 * the value cannot be represented in JSON, and E_TOOBIG if it is too large. After an error, the appended bytes are
 * undefined. */
int cel_write(struct cel_run *run, struct cel_value v, struct buf *out, struct error *err);
