/* Base64 that is compatible with Go's standard encoding, which is RFC 4648 with padding. The decoder skips line
 * breaks. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

void base64_encode(struct str bytes, struct buf *out);
/* Appends the decoded bytes to `out`. Returns false, and appends nothing, if the text is not valid Base64. */
MUST_CHECK bool base64_decode(struct str text, struct buf *out);
/* Decodes like base64_decode, but ignores the unused bits of the last digit as Go does, so "YR==" is read as "YQ==".
 * Use it for client data, but not for signatures, which must have only one valid encoding. */
MUST_CHECK bool base64_decode_lenient(struct str text, struct buf *out);
