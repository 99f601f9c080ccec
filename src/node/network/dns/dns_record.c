/* Reads the type-specific data of DNS resource records. */
#include "node/network/dns/dns_message.h"

#include "base/mem.h"

enum { STRINGS = 3, SOA_NUMBERS = 20 };

/* The record types whose data may contain compressed names (RFC 3597, section 4). The data starts with `fixed` bytes,
 * followed by `strings` length-prefixed strings and then `names` names. Anything after that is copied unchanged. */
static const struct layout {
    uint16_t type;
    uint8_t fixed, strings, names;
} layouts[] = {
    {.type = DNS_NS, .fixed = 0, .strings = 0, .names = 1},
    {.type = DNS_CNAME, .fixed = 0, .strings = 0, .names = 1},
    {.type = DNS_SOA, .fixed = 0, .strings = 0, .names = 2},
    {.type = 7, .fixed = 0, .strings = 0, .names = 1},
    {.type = 8, .fixed = 0, .strings = 0, .names = 1},
    {.type = 9, .fixed = 0, .strings = 0, .names = 1},
    {.type = DNS_PTR, .fixed = 0, .strings = 0, .names = 1},
    {.type = 14, .fixed = 0, .strings = 0, .names = 2},
    {.type = DNS_MX, .fixed = 2, .strings = 0, .names = 1},
    {.type = 17, .fixed = 0, .strings = 0, .names = 2},
    {.type = 18, .fixed = 2, .strings = 0, .names = 1},
    {.type = 21, .fixed = 2, .strings = 0, .names = 1},
    {.type = 24, .fixed = 18, .strings = 0, .names = 1},
    {.type = 26, .fixed = 2, .strings = 0, .names = 2},
    {.type = 30, .fixed = 0, .strings = 0, .names = 1},
    {.type = DNS_SRV, .fixed = 6, .strings = 0, .names = 1},
    {.type = 35, .fixed = 4, .strings = STRINGS, .names = 1},
    {.type = 36, .fixed = 2, .strings = 0, .names = 1},
    {.type = 39, .fixed = 0, .strings = 0, .names = 1},
};

bool dns_record_data(struct str m, const struct dns_record *r, struct buf *out)
{
    static const struct layout plain;
    const struct layout *l = &plain;
    size_t at = r->data_at, end = at + r->data_size;
    struct dns_name name;
    for (size_t i = 0; i < COUNT_OF(layouts); i++)
        if (layouts[i].type == r->type) l = &layouts[i];
    at += l->fixed;
    for (unsigned i = 0; i < l->strings && at < end; i++) at += 1u + (unsigned char)m.p[at];
    if (at > end) return false;
    buf_append(out, m.p + r->data_at, at - r->data_at);
    for (unsigned i = 0; i < l->names; i++) {
        if (!dns_name_read(m, &at, &name) || at > end) return false;
        buf_append(out, name.bytes, name.size);
    }
    buf_append(out, m.p + at, end - at);
    return true;
}

/* The result is the SOA record's last field (MINIMUM), or the record's own TTL if that is lower. */
uint32_t dns_soa_negative_ttl(struct str m, const struct dns_record *soa)
{
    if (soa->data_size < SOA_NUMBERS) return 0;
    size_t at = soa->data_at + soa->data_size - 4;
    uint32_t least = (uint32_t)dns_u16(m, at) << 16 | dns_u16(m, at + 2);
    return least < soa->ttl ? least : soa->ttl;
}
