/* Parsing, formatting and arithmetic for IPv4 and IPv6 addresses and CIDR ranges. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

#include <string.h>

/* Parses an address into `bytes` and returns its family: AF_INET (4 bytes) or AF_INET6 (16 bytes). Returns 0 if the
 * text is not an address. As with inet_pton, a NUL ends the text. */
MUST_CHECK int address_parse(struct str text, unsigned char bytes[16]);

/* An IPv4 or IPv6 address. Unused bytes are zero, so that equal addresses compare equal byte for byte. */
struct ip {
    /* The length in bytes: 4 for IPv4, 16 for IPv6, or 0 if there is no address. */
    uint8_t size;
    uint8_t bytes[16];
};
struct ip_range {
    struct ip first; /* The first address of the range. The bits after the prefix are zero. */
    uint8_t bits;    /* The prefix length in bits. */
};

MUST_CHECK bool ip_parse(struct str text, struct ip *out);
/* Parses a CIDR such as "10.0.0.0/8" and clears the bits after the prefix. Returns false if the text is invalid. */
MUST_CHECK bool ip_range_parse(struct str text, struct ip_range *out);
/* Parses one CIDR, or an IPv4 and an IPv6 CIDR separated by a comma: "10.0.0.0/8,fd00::/48". Returns false for any
 * other text. */
MUST_CHECK bool ip_ranges_parse(struct str text, struct ip_range out[2], unsigned *count);
/* Appends the ranges as comma-separated CIDRs, the form that ip_ranges_parse reads. */
void ip_ranges_write(const struct ip_range *ranges, unsigned count, struct buf *out);
/* Returns the range with a prefix length of `bits` that contains the address. */
struct ip_range ip_range_around(struct ip ip, uint8_t bits);
enum { IP_TEXT = 46, IP_RANGE_TEXT = 50 };
/* Formats the address into `out` and returns `out`. The text is empty if ip.size is 0. */
const char *ip_text(struct ip ip, char out[IP_TEXT]);
const char *ip_range_text(struct ip_range range, char out[IP_RANGE_TEXT]);
bool ip_range_contains(struct ip_range range, struct ip ip);
static inline bool ip_ranges_overlap(struct ip_range a, struct ip_range b)
{
    return ip_range_contains(a, b.first) || ip_range_contains(b, a.first);
}
static inline bool ip_equal(struct ip a, struct ip b)
{
    return a.size == b.size && memcmp(a.bytes, b.bytes, sizeof a.bytes) == 0;
}
/* Returns whether the address is in 127.0.0.0/8 or is ::1. */
bool ip_is_loopback(struct ip ip);
/* Returns the address at offset n in the range. Offset 0 is the first address. */
struct ip ip_range_at(struct ip_range range, uint32_t n);
struct ip ip_range_last(struct ip_range range);
/* Returns the number of a pod range, from which the names of its devices and its VXLAN address are made. */
uint32_t ip_range_number(struct ip_range range);
