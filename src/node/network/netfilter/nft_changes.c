#include "node/network/netfilter/nft_internal.h"

#include "base/mem.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

enum { ELEMENT_SPACE = 512 };

/* `removed` and `added` hold one buffer of encoded elements for each set. */
struct nft_changes {
    const struct nft_set *sets;
    unsigned count;
    struct buf *removed, *added;
    size_t size;
};

static uint8_t *field(struct nft_bytes *b, unsigned n)
{
    uint8_t *at = b->at + b->n;
    b->n += (n + 3) / 4 * 4;
    return at;
}

void nft_put_ip(struct nft_bytes *b, struct ip ip)
{
    memcpy(field(b, ip.size), ip.bytes, ip.size);
}

void nft_put_protocol(struct nft_bytes *b, uint8_t protocol)
{
    *field(b, 1) = protocol;
}

void nft_put_port(struct nft_bytes *b, uint16_t port)
{
    uint16_t n = htons(port);
    memcpy(field(b, 2), &n, 2);
}

void nft_put_number(struct nft_bytes *b, uint32_t n)
{
    memcpy(field(b, 4), &n, 4);
}

struct nft_changes *nft_changes_new(const struct nft_set *sets, unsigned count)
{
    struct nft_changes *c = mem_new(struct nft_changes);
    c->sets = sets;
    c->count = count;
    c->removed = mem_zalloc(count * sizeof *c->removed);
    c->added = mem_zalloc(count * sizeof *c->added);
    return c;
}

void nft_changes_free(struct nft_changes *c)
{
    for (unsigned i = 0; i < c->count; i++) buf_free(&c->removed[i]), buf_free(&c->added[i]);
    mem_free(c->removed);
    mem_free(c->added);
    mem_free(c);
}

void nft_changes_clear(struct nft_changes *c)
{
    for (unsigned i = 0; i < c->count; i++) buf_clear(&c->removed[i]), buf_clear(&c->added[i]);
    c->size = 0;
}

size_t nft_changes_size(const struct nft_changes *c)
{
    return c->size;
}

static void put_data(struct nlmsghdr *h, unsigned type, const struct nft_bytes *bytes)
{
    struct nlattr *data = mnl_attr_nest_start(h, type);
    mnl_attr_put(h, NFTA_DATA_VALUE, bytes->n, bytes->at);
    mnl_attr_nest_end(h, data);
}

static void put_verdict(struct nlmsghdr *h, const struct nft_element *e)
{
    static const int codes[] = {[NFT_TO_CHAIN] = NFT_GOTO,
                                [NFT_JUMP_TO_CHAIN] = NFT_JUMP,
                                [NFT_TO_DROP] = NF_DROP,
                                [NFT_TO_ACCEPT] = NF_ACCEPT};
    struct nlattr *data = mnl_attr_nest_start(h, NFTA_SET_ELEM_DATA);
    struct nlattr *verdict = mnl_attr_nest_start(h, NFTA_DATA_VERDICT);
    mnl_attr_put_u32(h, NFTA_VERDICT_CODE, htonl((uint32_t)codes[e->verdict]));
    if (*e->chain) mnl_attr_put_strz(h, NFTA_VERDICT_CHAIN, e->chain);
    mnl_attr_nest_end(h, verdict);
    mnl_attr_nest_end(h, data);
}

/* Increments the key. Returns false if it was already the largest possible key. */
static bool bytes_next(struct nft_bytes *b)
{
    for (unsigned i = b->n; i-- > 0;)
        if (++b->at[i]) return true;
    return false;
}

static void element_write(struct buf *out, const struct nft_element *e, enum nft_set_form form,
                          uint32_t flags)
{
    alignas(struct nlmsghdr) char space[ELEMENT_SPACE];
    struct nlmsghdr *h = mnl_nlmsg_put_header(space);
    struct nlattr *element = mnl_attr_nest_start(h, NFTA_LIST_ELEM);
    put_data(h, NFTA_SET_ELEM_KEY, &e->key);
    if (form == NFT_JOINED_RANGES) put_data(h, NFTA_SET_ELEM_KEY_END, &e->last);
    if (flags) mnl_attr_put_u32(h, NFTA_SET_ELEM_FLAGS, htonl(flags));
    if (e->value.n) put_data(h, NFTA_SET_ELEM_DATA, &e->value);
    if (e->verdict) put_verdict(h, e);
    if (e->timeout_ms) mnl_attr_put_u64(h, NFTA_SET_ELEM_TIMEOUT, htobe64(e->timeout_ms));
    if (e->left_ms) mnl_attr_put_u64(h, NFTA_SET_ELEM_EXPIRATION, htobe64(e->left_ms));
    mnl_attr_nest_end(h, element);
    buf_append(out, element, MNL_ALIGN(element->nla_len));
}

static void change_write(struct nft_changes *c, struct buf *out, unsigned set,
                         const struct nft_element *e)
{
    enum nft_set_form form = c->sets[set].form;
    size_t before = out->len;
    element_write(out, e, form, 0);
    struct nft_element end = {.key = e->last};
    /* An interval set stores each range as its first key and the first key past its end. */
    if (form == NFT_RANGES && bytes_next(&end.key))
        element_write(out, &end, form, NFT_SET_ELEM_INTERVAL_END);
    c->size += out->len - before;
}

void nft_add(struct nft_changes *c, unsigned set, const struct nft_element *e)
{
    change_write(c, &c->added[set], set, e);
}

void nft_remove(struct nft_changes *c, unsigned set, const struct nft_element *e)
{
    change_write(c, &c->removed[set], set, e);
}

/* Returns how many bytes of whole elements fit into one message. */
static size_t elements_fit(const char *at, size_t left)
{
    size_t n = 0;
    while (n < left) {
        size_t next = MNL_ALIGN(((const struct nlattr *)(at + n))->nla_len);
        if (n + next > NFT_MESSAGE_MAX) break;
        n += next;
    }
    return n;
}

static void elements_write(const struct buf *elements, const char *table, const char *set,
                           unsigned type, struct nft_batch *b)
{
    for (size_t at = 0, n; at < elements->len; at += n) {
        n = elements_fit(elements->data + at, elements->len - at);
        unsigned flags = type == NFT_MSG_NEWSETELEM ? NLM_F_CREATE | NLM_F_EXCL : 0;
        struct nlmsghdr *h = nft_batch_begin(b, type, flags, n + ELEMENT_SPACE);
        mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_TABLE, table);
        mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_SET, set);
        struct nlattr *list = mnl_attr_nest_start(h, NFTA_SET_ELEM_LIST_ELEMENTS);
        memcpy(mnl_nlmsg_get_payload_tail(h), elements->data + at, n);
        h->nlmsg_len += (uint32_t)n;
        mnl_attr_nest_end(h, list);
        nft_batch_end(b, h);
    }
}

void nft_changes_write(const struct nft_changes *c, const char *table, struct nft_batch *b)
{
    for (unsigned i = 0; i < c->count; i++)
        elements_write(&c->removed[i], table, c->sets[i].name, NFT_MSG_DELSETELEM, b);
    for (unsigned i = 0; i < c->count; i++)
        elements_write(&c->added[i], table, c->sets[i].name, NFT_MSG_NEWSETELEM, b);
}
