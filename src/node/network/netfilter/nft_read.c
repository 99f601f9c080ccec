#include "node/network/netfilter/nft_internal.h"

#include <endian.h>
#include <errno.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdio.h>

static void answers_drop(struct nft *n)
{
    while (recv(mnl_socket_get_fd(n->socket), n->answer, NFT_ANSWER_MAX, MSG_DONTWAIT) > 0) {
    }
}

/* Sends the single message in `b`, and calls `each` for every reply. */
static int ask(struct nft *n, struct nft_batch *b, mnl_cb_t each, void *arg, struct error *err)
{
    n->sequence = b->sequence;
    unsigned port = mnl_socket_get_portid(n->socket);
    ssize_t got = mnl_socket_sendto(n->socket, b->messages.data, b->messages.len);
    buf_free(&b->messages);
    int rc = MNL_CB_OK;
    while (got >= 0 && rc > MNL_CB_STOP) {
        got = mnl_socket_recvfrom(n->socket, n->answer, NFT_ANSWER_MAX);
        if (got >= 0) rc = mnl_cb_run(n->answer, (size_t)got, n->sequence, port, each, arg);
    }
    if (got >= 0 && rc >= 0) return 0;
    int number = errno;
    answers_drop(n);
    return nft_errno_error(number, err);
}

struct names_search {
    const char *prefix;
    struct buf *names;
};

static int name_found(const struct nlmsghdr *h, void *arg)
{
    struct names_search *search = arg;
    struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof(struct nfgenmsg))
    {
        if (mnl_attr_get_type(a) != NFTA_TABLE_NAME) continue;
        const char *name = mnl_attr_get_str(a);
        if (strncmp(name, search->prefix, strlen(search->prefix)) == 0)
            buf_printf(search->names, "%s%s", search->names->len ? " " : "", name);
    }
    return MNL_CB_OK;
}

int nft_tables(struct nft *n, const char *prefix, struct buf *names, struct error *err)
{
    struct nft_batch b = {.sequence = n->sequence};
    nft_batch_end(&b, nft_batch_begin(&b, NFT_MSG_GETTABLE, NLM_F_DUMP, 0));
    return ask(n, &b, name_found, &(struct names_search){prefix, names}, err);
}

static int generation_found(const struct nlmsghdr *h, void *arg)
{
    struct nlattr *a;
    mnl_attr_for_each(a, h, sizeof(struct nfgenmsg))
    {
        if (mnl_attr_get_type(a) == NFTA_GEN_ID) *(uint32_t *)arg = be32toh(mnl_attr_get_u32(a));
    }
    return MNL_CB_STOP;
}

int nft_generation(struct nft *n, uint32_t *out, struct error *err)
{
    struct nft_batch b = {.sequence = n->sequence};
    nft_batch_end(&b, nft_batch_begin(&b, NFT_MSG_GETGEN, 0, 0));
    return ask(n, &b, generation_found, out, err);
}

void nft_new_name(const char *prefix, const struct buf *names, char out[NFT_NAME_MAX])
{
    bool taken = true;
    for (unsigned i = 1; taken; i++) {
        struct str rest = {names->data, names->len}, name;
        snprintf(out, NFT_NAME_MAX, "%s%u", prefix, i);
        taken = false;
        while (rest.n && str_split(&rest, ' ', &name)) taken |= str_is(name, out);
    }
}

struct elements_reader {
    nft_each_fn *each;
    void *arg;
};

static void bytes_read(const struct nlattr *data, struct nft_bytes *out)
{
    struct nlattr *a;
    mnl_attr_for_each_nested(a, data)
    {
        uint16_t n = mnl_attr_get_payload_len(a);
        if (mnl_attr_get_type(a) != NFTA_DATA_VALUE || n > NFT_BYTES_MAX) continue;
        memcpy(out->at, mnl_attr_get_payload(a), n);
        out->n = (uint8_t)n;
    }
}

static void element_read(const struct nlattr *element, const struct elements_reader *r)
{
    struct nft_element e = {0};
    struct nlattr *a;
    mnl_attr_for_each_nested(a, element)
    {
        unsigned type = mnl_attr_get_type(a);
        if (type == NFTA_SET_ELEM_KEY) bytes_read(a, &e.key);
        if (type == NFTA_SET_ELEM_DATA) bytes_read(a, &e.value);
        if (type == NFTA_SET_ELEM_TIMEOUT) e.timeout_ms = be64toh(mnl_attr_get_u64(a));
        if (type == NFTA_SET_ELEM_EXPIRATION) e.left_ms = be64toh(mnl_attr_get_u64(a));
    }
    r->each(r->arg, &e);
}

static int elements_found(const struct nlmsghdr *h, void *arg)
{
    struct nlattr *a, *element;
    mnl_attr_for_each(a, h, sizeof(struct nfgenmsg))
    {
        if (mnl_attr_get_type(a) != NFTA_SET_ELEM_LIST_ELEMENTS) continue;
        mnl_attr_for_each_nested(element, a) element_read(element, arg);
    }
    return MNL_CB_OK;
}

int nft_read(struct nft *n, const char *table, const char *set, nft_each_fn *each, void *arg,
             struct error *err)
{
    struct nft_batch b = {.sequence = n->sequence};
    struct nlmsghdr *h = nft_batch_begin(&b, NFT_MSG_GETSETELEM, NLM_F_DUMP, 0);
    mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_TABLE, table);
    mnl_attr_put_strz(h, NFTA_SET_ELEM_LIST_SET, set);
    nft_batch_end(&b, h);
    return ask(n, &b, elements_found, &(struct elements_reader){each, arg}, err);
}
