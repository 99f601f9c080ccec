/* What records hold. */
#include "node/network/dns/dns_message.h"

#include "base/mem.h"

enum { STRINGS = 3, SOA_NUMBERS = 20 };

/* The types whose names may be compressed (RFC 3597, section 4): bytes in front of them, texts with
 * their lengths in front of them, and how many names there are. What follows is copied. */
static const struct layout {
    uint16_t type;
    uint8_t fixed, strings, names;
} layouts[] = {
    {DNS_NS, 0, 0, 1},  {DNS_CNAME, 0, 0, 1}, {DNS_SOA, 0, 0, 2}, {7, 0, 0, 1},      {8, 0, 0, 1},
    {9, 0, 0, 1},       {DNS_PTR, 0, 0, 1},   {14, 0, 0, 2},      {DNS_MX, 2, 0, 1}, {17, 0, 0, 2},
    {18, 2, 0, 1},      {21, 2, 0, 1},        {24, 18, 0, 1},     {26, 2, 0, 2},     {30, 0, 0, 1},
    {DNS_SRV, 6, 0, 1}, {35, 4, STRINGS, 1},  {36, 2, 0, 1},      {39, 0, 0, 1},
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

/* The last number of an SOA record, or its time to live if that is less. */
uint32_t dns_soa_negative_ttl(struct str m, const struct dns_record *soa)
{
    if (soa->data_size < SOA_NUMBERS) return 0;
    size_t at = soa->data_at + soa->data_size - 4;
    uint32_t least = (uint32_t)dns_u16(m, at) << 16 | dns_u16(m, at + 2);
    return least < soa->ttl ? least : soa->ttl;
}
