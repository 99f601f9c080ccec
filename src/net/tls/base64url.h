/* The URL-safe Base64 without padding that JSON Web Tokens and JSON Web Keys use. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

void base64url_encode(const void *bytes, size_t n, struct buf *out);
/* Appends the decoded bytes. Returns false, and appends nothing, unless the text is their one valid encoding. */
MUST_CHECK bool base64url_decode(struct str text, struct buf *out);
