/* Masks structured documents by the rules of mask_rules.h. These functions do no I/O. */
#pragma once

#include "history/sandbox/capsule/masker.h"

/* These functions append a masked copy of a document to `out` as msgpack. The document is an object's body, an object's
 * status, or the description of a caller (proto/log/callers.h), respectively. */
void mask_body(struct masker *m, const struct kind *kind, struct str name, struct mp body,
               struct buf *out);
void mask_status(struct masker *m, const struct kind *kind, struct str name, struct mp status,
                 struct buf *out);
void mask_caller(struct masker *m, struct mp caller, struct buf *out);
