/* Base64 as Go's standard encoding: RFC 4648 with padding; the decoder skips line breaks. */
#ifndef LOGSHIP_PROTO_CODEC_BASE64_H
#define LOGSHIP_PROTO_CODEC_BASE64_H

#include "base/buf.h"
#include "base/str.h"

void base64_encode(struct str bytes, struct buf *out);
/* Appends the bytes. False: the text is not Base64, and out is unchanged. */
bool base64_decode(struct str text, struct buf *out);
/* The same, but as Go does, it ignores the unused bits of the last digit: "YR==" is read as "YQ==".
 * It is for the data of clients, and not for signatures, which must have only one spelling. */
bool base64_decode_lenient(struct str text, struct buf *out);

#endif
