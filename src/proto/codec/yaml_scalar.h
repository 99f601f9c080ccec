/* Determines the type and value of a plain (unquoted) YAML scalar. Only yaml*.c may use this header. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

bool yaml_is_null(struct str text);
/* Appends the scalar as a msgpack null, boolean or number if it is one, and as a string otherwise. Returns false for
 * .inf and .nan, which documents cannot hold. */
bool yaml_put_plain(struct str text, struct buf *out);
/* Works like yaml_put_plain, but also takes the prefixes 0X, 0O and 0B for numbers, as kubectl does. */
bool yaml_put_plain_like_kubectl(struct str text, struct buf *out);
