#include "net/tls/base64url.h"

#include <sodium.h>

enum { BASE64 = sodium_base64_VARIANT_URLSAFE_NO_PADDING };

void base64url_encode(const void *bytes, size_t n, struct buf *out)
{
    size_t size = sodium_base64_encoded_len(n, BASE64);
    sodium_bin2base64(buf_reserve(out, size), size, bytes, n, BASE64);
    out->len += size - 1;
}

bool base64url_decode(struct str text, struct buf *out)
{
    size_t n;
    unsigned char *to = (unsigned char *)buf_reserve(out, text.n + 1);
    if (sodium_base642bin(to, text.n + 1, text.p, text.n, NULL, &n, NULL, BASE64)) return false;
    out->len += n;
    return true;
}
