#include "net/tls/trust_bundle.h"

#include "net/tls/pem_blocks.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

static int anchor_compare_content(const struct pem_block *x, const struct pem_block *y)
{
    return x->size == y->size ? memcmp(x->der, y->der, x->size) : x->size < y->size ? -1 : 1;
}

static int anchor_compare(const void *a, const void *b)
{
    const struct pem_block *x = a, *y = b;
    int order = anchor_compare_content(x, y);
    return order ? order : (x->number > y->number) - (x->number < y->number);
}

static void anchors_sort(struct pem_blocks *b)
{
    if (b->count) qsort(b->items, b->count, sizeof *b->items, anchor_compare);
}

static bool anchor_is_repeated(const struct pem_blocks *sorted, size_t i)
{
    return i && !anchor_compare_content(&sorted->items[i - 1], &sorted->items[i]);
}

static int anchor_check(const struct pem_block *block, struct error *err)
{
    X509 *cert = pem_block_parse(block);
    if (!cert) return error_set(err, E_INVALID, "entry %zu does not parse as X.509", block->number);
    bool is_ca = X509_get_extension_flags(cert) & EXFLAG_CA;
    X509_free(cert);
    ERR_clear_error();
    return is_ca
               ? 0
               : error_set(err, E_INVALID, "entry %zu does not have the CA bit set", block->number);
}

int trust_bundle_check(struct str pem, struct error *err)
{
    struct pem_blocks b = {0};
    int rc = pem_blocks_read(&b, pem, err);
    if (!rc && !b.count)
        rc = error_set(err, E_INVALID, "at least one trust anchor must be provided");
    for (size_t i = 0; !rc && i < b.count; i++) rc = anchor_check(&b.items[i], err);
    anchors_sort(&b);
    for (size_t i = 0; !rc && i < b.count; i++)
        if (anchor_is_repeated(&b, i))
            rc = error_set(err, E_INVALID, "duplicate trust anchor (indices [%zu %zu])",
                           b.items[i - 1].number, b.items[i].number);
    pem_blocks_free(&b);
    return rc;
}

int trust_bundle_merge(const struct str *pems, size_t count, struct buf *out, struct error *err)
{
    struct pem_blocks b = {0};
    int rc = 0;
    for (size_t i = 0; !rc && i < count; i++) rc = pem_blocks_read(&b, pems[i], err);
    anchors_sort(&b);
    for (size_t i = 0; !rc && i < b.count; i++)
        if (!anchor_is_repeated(&b, i)) pem_block_put(&b.items[i], out);
    pem_blocks_free(&b);
    return rc;
}
