#include "proto/scalar/address.h"

#include "base/digest.h"

#include <arpa/inet.h>
#include <stdio.h>

int address_parse(struct str text, unsigned char bytes[16])
{
    char copy[INET6_ADDRSTRLEN];
    if (!text.n || text.n >= sizeof copy) return 0;
    memcpy(copy, text.p, text.n);
    copy[text.n] = '\0';
    if (inet_pton(AF_INET, copy, bytes) == 1) return AF_INET;
    return inet_pton(AF_INET6, copy, bytes) == 1 ? AF_INET6 : 0;
}

bool ip_parse(struct str text, struct ip *out)
{
    struct ip ip = {0};
    int family = address_parse(text, ip.bytes);
    if (!family || memchr(text.p, '\0', text.n)) return false;
    ip.size = family == AF_INET ? 4 : 16;
    *out = ip;
    return true;
}

static void ip_clear_after(struct ip *ip, unsigned bits)
{
    for (unsigned i = 0; i < ip->size; i++) {
        unsigned kept = bits >= 8 * (i + 1) ? 8 : bits > 8 * i ? bits - 8 * i : 0;
        ip->bytes[i] &= (uint8_t)(0xff00 >> kept);
    }
}

struct ip_range ip_range_around(struct ip ip, uint8_t bits)
{
    ip_clear_after(&ip, bits);
    return (struct ip_range){ip, bits};
}

bool ip_range_parse(struct str text, struct ip_range *out)
{
    struct str rest = text, address = {0};
    uint64_t bits;
    struct ip_range range = {0};
    if (!str_split(&rest, '/', &address) || !rest.p || !str_to_u64(rest, &bits)) return false;
    if (!ip_parse(address, &range.first) || bits > 8u * range.first.size) return false;
    *out = ip_range_around(range.first, (uint8_t)bits);
    return true;
}

bool ip_ranges_parse(struct str text, struct ip_range out[2], unsigned *count)
{
    struct str one;
    *count = 0;
    while (text.p && str_split(&text, ',', &one)) {
        if (*count == 2 || !ip_range_parse(one, &out[*count])) return false;
        ++*count;
    }
    return *count == 1 || (*count == 2 && out[0].first.size != out[1].first.size);
}

const char *ip_text(struct ip ip, char out[IP_TEXT])
{
    out[0] = '\0';
    if (ip.size) inet_ntop(ip.size == 4 ? AF_INET : AF_INET6, ip.bytes, out, IP_TEXT);
    return out;
}

const char *ip_range_text(struct ip_range range, char out[IP_RANGE_TEXT])
{
    char first[IP_TEXT];
    snprintf(out, IP_RANGE_TEXT, "%s/%u", ip_text(range.first, first), range.bits);
    return out;
}

void ip_ranges_write(const struct ip_range *ranges, unsigned count, struct buf *out)
{
    char text[IP_RANGE_TEXT];
    for (unsigned i = 0; i < count; i++)
        buf_printf(out, "%s%s", i ? "," : "", ip_range_text(ranges[i], text));
}

bool ip_is_loopback(struct ip ip)
{
    static const struct ip six = {16, {[15] = 1}};
    return ip.size == 4 ? ip.bytes[0] == 127 : ip_equal(ip, six);
}

bool ip_range_contains(struct ip_range range, struct ip ip)
{
    if (!ip.size || ip.size != range.first.size) return false;
    ip_clear_after(&ip, range.bits);
    return ip_equal(ip, range.first);
}

struct ip ip_range_last(struct ip_range range)
{
    struct ip cleared = {.size = range.first.size}, last = range.first;
    memset(cleared.bytes, 0xff, cleared.size);
    ip_clear_after(&cleared, range.bits); /* This turns `cleared` into the netmask. */
    for (unsigned i = 0; i < last.size; i++) last.bytes[i] |= (uint8_t)~cleared.bytes[i];
    return last;
}

struct ip ip_range_at(struct ip_range range, uint32_t n)
{
    struct ip ip = range.first;
    uint64_t carry = n;
    for (unsigned i = ip.size; i-- && carry; carry >>= 8) {
        carry += ip.bytes[i];
        ip.bytes[i] = (uint8_t)carry;
    }
    return ip;
}

uint32_t ip_range_number(struct ip_range range)
{
    const uint8_t *b = range.first.bytes;
    if (range.first.size == 16) {
        struct digest d = digest_of(b, range.first.size);
        return (uint32_t)d.lane[0] | 1;
    }
    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}
