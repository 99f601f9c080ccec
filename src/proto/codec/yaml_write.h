/* Converts msgpack to YAML, for clients that request it. yaml_parse reads the result back as the same document. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Appends the document as YAML, followed by a newline. Returns E_INVALID, and appends nothing, if one of its strings is
 * not UTF-8. */
int yaml_write(struct mp v, struct buf *out);
