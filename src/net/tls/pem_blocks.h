/* Splits PEM text that must consist of certificates. This header is internal to src/net/tls. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <openssl/x509.h>

struct pem_block {
    unsigned char *der;
    size_t size, number; /* `number` is the block's position in the list as it was read. */
};
struct pem_blocks {
    struct pem_block *items;
    size_t count, cap;
};

/* Appends the blocks of `pem`, and ignores the text between them. Returns E_INVALID if a block is damaged, has headers
 * or is of another type. It does not parse the certificates. */
MUST_CHECK int pem_blocks_read(struct pem_blocks *b, struct str pem, struct error *err);
/* Returns NULL unless the block is exactly one certificate. The caller frees the result with X509_free. */
X509 *pem_block_parse(const struct pem_block *block);
void pem_block_put(const struct pem_block *block, struct buf *out);
void pem_blocks_free(struct pem_blocks *b);
