#include "net/tls/pem_blocks.h"

#include "base/mem.h"

#include <assert.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>

/* Returns 1 if it has added a block, and 0 at the end of the text. */
static int pem_blocks_add_next(struct pem_blocks *b, BIO *in, struct error *err)
{
    char *type = NULL, *headers = NULL;
    unsigned char *der = NULL;
    long size = 0;
    if (!PEM_read_bio(in, &type, &headers, &der, &size))
        return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE
                   ? 0
                   : error_set(err, E_INVALID, "entry %zu is not a valid PEM block", b->count);
    int rc = 1;
    if (strcmp(type, PEM_STRING_X509) != 0)
        rc = error_set(err, E_INVALID, "entry %zu has bad block type: %.60s", b->count, type);
    else if (*headers)
        rc = error_set(err, E_INVALID, "entry %zu has PEM block headers", b->count);
    OPENSSL_free(type);
    OPENSSL_free(headers);
    if (rc < 0) {
        OPENSSL_clear_free(der, (size_t)size); /* The block may be a private key. */
        return rc;
    }
    mem_grow(b->items, b->count, b->cap, 4);
    b->items[b->count] = (struct pem_block){.der = der, .size = (size_t)size, .number = b->count};
    b->count++;
    return 1;
}

int pem_blocks_read(struct pem_blocks *b, struct str pem, struct error *err)
{
    if (pem.n > INT_MAX) return error_set(err, E_INVALID, "the text is too large");
    BIO *in = BIO_new_mem_buf(str_not_null(pem.p), (int)pem.n);
    assert(in);
    int rc;
    while ((rc = pem_blocks_add_next(b, in, err)) > 0) continue;
    BIO_free(in);
    ERR_clear_error();
    return rc;
}

X509 *pem_block_parse(const struct pem_block *block)
{
    const unsigned char *at = block->der;
    X509 *cert = d2i_X509(NULL, &at, (long)block->size);
    ERR_clear_error();
    if (at == block->der + block->size) return cert;
    X509_free(cert);
    return NULL;
}

void pem_block_put(const struct pem_block *block, struct buf *out)
{
    BIO *text = BIO_new(BIO_s_mem());
    assert(text);
    char *bytes = NULL;
    PEM_write_bio(text, PEM_STRING_X509, "", block->der, (long)block->size);
    long size = BIO_get_mem_data(text, &bytes);
    buf_append(out, bytes, (size_t)size);
    BIO_free(text);
}

void pem_blocks_free(struct pem_blocks *b)
{
    for (size_t i = 0; i < b->count; i++) OPENSSL_free(b->items[i].der);
    mem_free(b->items);
    *b = (struct pem_blocks){0};
}
