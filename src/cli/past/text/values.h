/* Formats the old and new value of a field so that they fit on one line. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Appends a string as it is, any other value as JSON, and "<none>" for a missing value. */
void value_text(struct mp value, struct buf *out);
/* Shortens both texts to about `width` bytes around the point where they first differ. For two long configuration
 * files, this shows the changed line. "..." marks the omitted parts. */
void values_shorten(struct buf *old, struct buf *new, size_t width);
