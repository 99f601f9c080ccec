#include "node/network/netfilter/nft_internal.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>

enum { RULE_SPACE = 2048 };

static struct nlattr *expression_begin(struct nlmsghdr *h, const char *name,
                                       struct nlattr **expression)
{
    *expression = mnl_attr_nest_start(h, NFTA_LIST_ELEM);
    mnl_attr_put_strz(h, NFTA_EXPR_NAME, name);
    return mnl_attr_nest_start(h, NFTA_EXPR_DATA);
}

static void expression_end(struct nlmsghdr *h, struct nlattr *data, struct nlattr *expression)
{
    mnl_attr_nest_end(h, data);
    mnl_attr_nest_end(h, expression);
}

static void put_number(struct nlmsghdr *h, uint16_t type, uint32_t n)
{
    mnl_attr_put_u32(h, type, htonl(n));
}

/* Appends an expression that loads a conntrack field of the original direction (before NAT) into a register. */
static void load_original(struct nlmsghdr *h, unsigned key, unsigned reg)
{
    struct nlattr *expression, *data = expression_begin(h, "ct", &expression);
    put_number(h, NFTA_CT_DREG, reg);
    put_number(h, NFTA_CT_KEY, key);
    mnl_attr_put_u8(h, NFTA_CT_DIRECTION, 0);
    expression_end(h, data, expression);
}

static void load_protocol(struct nlmsghdr *h, unsigned reg)
{
    struct nlattr *expression, *data = expression_begin(h, "meta", &expression);
    put_number(h, NFTA_META_DREG, reg);
    put_number(h, NFTA_META_KEY, NFT_META_L4PROTO);
    expression_end(h, data, expression);
}

static void load_header(struct nlmsghdr *h, unsigned base, unsigned offset, unsigned len,
                        unsigned reg)
{
    struct nlattr *expression, *data = expression_begin(h, "payload", &expression);
    put_number(h, NFTA_PAYLOAD_DREG, reg);
    put_number(h, NFTA_PAYLOAD_BASE, base);
    put_number(h, NFTA_PAYLOAD_OFFSET, offset);
    put_number(h, NFTA_PAYLOAD_LEN, len);
    expression_end(h, data, expression);
}

static void put_update(struct nlmsghdr *h, const char *map, unsigned value_reg, uint32_t seconds)
{
    struct nlattr *expression, *data = expression_begin(h, "dynset", &expression);
    mnl_attr_put_strz(h, NFTA_DYNSET_SET_NAME, map);
    put_number(h, NFTA_DYNSET_OP, NFT_DYNSET_OP_UPDATE);
    put_number(h, NFTA_DYNSET_SREG_KEY, NFT_REG32_00);
    put_number(h, NFTA_DYNSET_SREG_DATA, value_reg);
    mnl_attr_put_u64(h, NFTA_DYNSET_TIMEOUT, htobe64((uint64_t)seconds * 1000));
    expression_end(h, data, expression);
}

/* The fields of the key, and then those of the value, are loaded into consecutive 4-byte registers. */
static void put_expressions(struct nlmsghdr *h, const char *map, uint8_t ip_size, uint32_t seconds)
{
    bool six = ip_size == 16;
    unsigned reg = NFT_REG32_00, address = ip_size / 4;
    /* Offsets in the packet headers. */
    enum { DESTINATION_4 = 16, DESTINATION_6 = 24, DESTINATION_PORT = 2 };
    load_original(h, six ? NFT_CT_SRC_IP6 : NFT_CT_SRC_IP, reg);
    load_original(h, six ? NFT_CT_DST_IP6 : NFT_CT_DST_IP, reg += address);
    load_protocol(h, reg += address);
    load_original(h, NFT_CT_PROTO_DST, ++reg);
    unsigned value = ++reg;
    load_header(h, NFT_PAYLOAD_NETWORK_HEADER, six ? DESTINATION_6 : DESTINATION_4, ip_size, value);
    load_header(h, NFT_PAYLOAD_TRANSPORT_HEADER, DESTINATION_PORT, 2, value + address);
    put_update(h, map, value, seconds);
}

int nft_remember(struct nft *n, const char *table, const char *chain, const char *map,
                 uint8_t ip_size, uint32_t seconds, struct error *err)
{
    struct nft_batch b = nft_batch_new(n);
    unsigned flags = NLM_F_CREATE | NLM_F_APPEND;
    struct nlmsghdr *h = nft_batch_begin(&b, NFT_MSG_NEWRULE, flags, RULE_SPACE);
    mnl_attr_put_strz(h, NFTA_RULE_TABLE, table);
    mnl_attr_put_strz(h, NFTA_RULE_CHAIN, chain);
    struct nlattr *expressions = mnl_attr_nest_start(h, NFTA_RULE_EXPRESSIONS);
    put_expressions(h, map, ip_size, seconds);
    mnl_attr_nest_end(h, expressions);
    nft_batch_end(&b, h);
    return nft_batch_commit(n, &b, err);
}
