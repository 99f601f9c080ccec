/* Adds line breaks and indentation to compact JSON, with two spaces per level, as Kubernetes does for ?pretty. The text
 * may arrive in chunks that are split at any byte. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* The state that is carried from one chunk to the next. It must initially be zeroed. */
struct json_indent {
    unsigned depth;
    bool in_string, escaped;
    bool opened; /* The previous character was an opening bracket or brace. */
};
/* Indents the next chunk of JSON and appends it to `out`. */
void json_indent(struct json_indent *s, struct str json, struct buf *out);
