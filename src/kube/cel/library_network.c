/* The CEL library for IP addresses and CIDR ranges. As in Kubernetes, IPv4-mapped IPv6 addresses and addresses with a
 * zone are rejected. */
#include "kube/cel/container.h"
#include "kube/cel/function.h"

static struct cel_value make(struct cel_run *run, enum cel_kind kind, struct ip ip, uint8_t bits)
{
    struct ip_range *r = cel_new(run, struct ip_range, 1);
    if (!r) return cel_null();
    *r = (struct ip_range){ip, bits};
    return (struct cel_value){.kind = (uint8_t)kind, .range = r};
}

static bool is_mapped(struct ip ip)
{
    static const uint8_t prefix[12] = {[10] = 0xff, 0xff};
    return ip.size == 16 && memcmp(ip.bytes, prefix, sizeof prefix) == 0;
}

enum fault { FAULT_NONE, FAULT_UNREADABLE, FAULT_ZONE, FAULT_MAPPED };
enum { SHOWN_MAX = 60 }; /* The maximum number of input bytes that an error message quotes. */

static enum fault parse_ip(struct str s, struct ip *out)
{
    if (!ip_parse(s, out)) return s.n && memchr(s.p, '%', s.n) ? FAULT_ZONE : FAULT_UNREADABLE;
    return is_mapped(*out) ? FAULT_MAPPED : FAULT_NONE;
}

static struct cel_value string_to_ip(CEL_CALL)
{
    static const char unreadable[] =
        "IP Address \"%.*s\" parse error during conversion from string: "
        "ParseAddr(\"%.*s\"): unable to parse IP";
    struct ip ip;
    struct str s = args[0].s;
    int n = (int)(s.n < SHOWN_MAX ? s.n : SHOWN_MAX);
    switch (parse_ip(s, &ip)) {
    case FAULT_UNREADABLE:
        return cel_fail(run, unreadable, n, s.p, n, s.p);
    case FAULT_ZONE:
        return cel_fail(run, "IP address \"%.*s\" with zone value is not allowed", n, s.p);
    case FAULT_MAPPED:
        return cel_fail(run, "IPv4-mapped IPv6 address \"%.*s\" is not allowed", n, s.p);
    case FAULT_NONE:
        break;
    }
    return make(run, CEL_IP, ip, 0);
}

static struct cel_value is_ip(CEL_CALL)
{
    struct ip ip;
    return cel_bool(!parse_ip(args[0].s, &ip));
}

static struct cel_value ip_is_canonical(CEL_CALL)
{
    char text[IP_TEXT];
    struct cel_value ip = string_to_ip(run, args, count);
    if (cel_is_error(ip)) return ip;
    return cel_bool(str_is(args[0].s, ip_text(ip.range->first, text)));
}

static struct cel_value ip_family(CEL_CALL)
{
    return cel_int(args[0].range->first.size == 4 ? 4 : 6);
}

/* Returns whether the address is in `range4` or `range6`, depending on its family. */
static bool within(struct cel_value v, const char *range4, const char *range6)
{
    struct ip_range range;
    struct ip ip = v.range->first;
    return ip_range_parse(str_of(ip.size == 4 ? range4 : range6), &range) &&
           ip_range_contains(range, ip);
}

static struct cel_value ip_is_unspecified(CEL_CALL)
{
    return cel_bool(within(args[0], "0.0.0.0/32", "::/128"));
}

static struct cel_value ip_loopback(CEL_CALL)
{
    return cel_bool(ip_is_loopback(args[0].range->first));
}

static bool is_link_local(struct cel_value ip)
{
    return within(ip, "169.254.0.0/16", "fe80::/10");
}

/* The scope of an IPv6 multicast address is in its second byte. */
static struct cel_value ip_is_link_local_multicast(CEL_CALL)
{
    struct ip ip = args[0].range->first;
    return cel_bool(ip.size == 4 ? within(args[0], "224.0.0.0/24", "::/128")
                                 : ip.bytes[0] == 0xff && (ip.bytes[1] & 0x0f) == 2);
}

static struct cel_value ip_is_link_local_unicast(CEL_CALL)
{
    return cel_bool(is_link_local(args[0]));
}

static struct cel_value ip_is_global_unicast(CEL_CALL)
{
    return cel_bool(!within(args[0], "0.0.0.0/32", "::/128") &&
                    !within(args[0], "255.255.255.255/32", "::/128") &&
                    !ip_is_loopback(args[0].range->first) && !is_link_local(args[0]) &&
                    !within(args[0], "224.0.0.0/4", "ff00::/8"));
}

/* Parses a CIDR and keeps the bits after the prefix, so 10.0.0.1/8 has the address 10.0.0.1. */
static enum fault parse_range(struct str s, struct ip *ip, uint8_t *bits)
{
    struct ip_range range;
    const char *slash = s.n ? memchr(s.p, '/', s.n) : NULL;
    bool padded = slash && slash + 2 < s.p + s.n && slash[1] == '0';
    if (!slash || padded || !ip_range_parse(s, &range) ||
        !ip_parse((struct str){s.p, (size_t)(slash - s.p)}, ip))
        return FAULT_UNREADABLE;
    *bits = range.bits;
    return is_mapped(*ip) ? FAULT_MAPPED : FAULT_NONE;
}

static struct cel_value unreadable_range(struct cel_run *run, struct str s)
{
    struct ip ip;
    const char *slash = s.n ? memchr(s.p, '/', s.n) : NULL;
    const char *why = !slash ? "no '/'"
                      : ip_parse((struct str){s.p, (size_t)(slash - s.p)}, &ip)
                          ? "prefix length out of range"
                          : "unable to parse IP";
    return cel_fail(run,
                    "network address parse error during conversion from string: "
                    "netip.ParsePrefix(\"%.*s\"): %s",
                    (int)(s.n < SHOWN_MAX ? s.n : SHOWN_MAX), s.p, why);
}

static struct cel_value string_to_cidr(CEL_CALL)
{
    struct ip ip;
    uint8_t bits;
    struct str s = args[0].s;
    enum fault fault = parse_range(s, &ip, &bits);
    if (fault == FAULT_NONE) return make(run, CEL_CIDR, ip, bits);
    if (fault == FAULT_UNREADABLE) return unreadable_range(run, s);
    return cel_fail(run, "IPv4-mapped IPv6 address \"%.*s\" is not allowed",
                    (int)(s.n < SHOWN_MAX ? s.n : SHOWN_MAX), s.p);
}

static struct cel_value is_cidr(CEL_CALL)
{
    struct ip ip;
    uint8_t bits;
    return cel_bool(!parse_range(args[0].s, &ip, &bits));
}

static struct ip_range masked(struct cel_value cidr)
{
    return ip_range_around(cidr.range->first, cidr.range->bits);
}

static struct cel_value cidr_contains_ip(CEL_CALL)
{
    struct cel_value ip = args[1].kind == CEL_IP ? args[1] : string_to_ip(run, args + 1, 1);
    return cel_is_error(ip) ? ip : cel_bool(ip_range_contains(masked(args[0]), ip.range->first));
}

static struct cel_value cidr_contains_cidr(CEL_CALL)
{
    struct cel_value c = args[1].kind == CEL_CIDR ? args[1] : string_to_cidr(run, args + 1, 1);
    if (cel_is_error(c)) return c;
    return cel_bool(c.range->bits >= args[0].range->bits &&
                    ip_range_contains(masked(args[0]), c.range->first));
}

static struct cel_value cidr_ip(CEL_CALL)
{
    return make(run, CEL_IP, args[0].range->first, 0);
}

static struct cel_value cidr_masked(CEL_CALL)
{
    return make(run, CEL_CIDR, masked(args[0]).first, args[0].range->bits);
}

static struct cel_value cidr_prefix_length(CEL_CALL)
{
    return cel_int(args[0].range->bits);
}

const struct cel_function_row cel_library_network[] = {
    {.name = "ip",
     .signature = "(string) ip",
     .run = string_to_ip,
     .cost = CEL_COST_PARSE,
     .since = 30},
    {.name = "isIP",
     .signature = "(string) bool",
     .run = is_ip,
     .cost = CEL_COST_PARSE,
     .since = 30},
    {.name = "ip.isCanonical",
     .signature = "(string) bool",
     .run = ip_is_canonical,
     .cost = CEL_COST_TWICE,
     .since = 30},
    {.name = "family",
     .signature = "ip.() int",
     .run = ip_family,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "isUnspecified",
     .signature = "ip.() bool",
     .run = ip_is_unspecified,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "isLoopback",
     .signature = "ip.() bool",
     .run = ip_loopback,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "isLinkLocalMulticast",
     .signature = "ip.() bool",
     .run = ip_is_link_local_multicast,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "isLinkLocalUnicast",
     .signature = "ip.() bool",
     .run = ip_is_link_local_unicast,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "isGlobalUnicast",
     .signature = "ip.() bool",
     .run = ip_is_global_unicast,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "cidr",
     .signature = "(string) cidr",
     .run = string_to_cidr,
     .cost = CEL_COST_PARSE,
     .since = 30},
    {.name = "isCIDR",
     .signature = "(string) bool",
     .run = is_cidr,
     .cost = CEL_COST_PARSE,
     .since = 30},
    {.name = "containsIP",
     .signature = "cidr.(ip) bool",
     .run = cidr_contains_ip,
     .cost = CEL_COST_IN_RANGE,
     .since = 30},
    {.name = "containsIP",
     .signature = "cidr.(string) bool",
     .run = cidr_contains_ip,
     .cost = CEL_COST_IN_RANGE_TEXT,
     .since = 30},
    {.name = "containsCIDR",
     .signature = "cidr.(cidr) bool",
     .run = cidr_contains_cidr,
     .cost = CEL_COST_RANGE_IN_RANGE,
     .since = 30},
    {.name = "containsCIDR",
     .signature = "cidr.(string) bool",
     .run = cidr_contains_cidr,
     .cost = CEL_COST_RANGE_IN_RANGE_TEXT,
     .since = 30},
    {.name = "ip", .signature = "cidr.() ip", .run = cidr_ip, .cost = CEL_COST_ONE, .since = 30},
    {.name = "masked",
     .signature = "cidr.() cidr",
     .run = cidr_masked,
     .cost = CEL_COST_ONE,
     .since = 30},
    {.name = "prefixLength",
     .signature = "cidr.() int",
     .run = cidr_prefix_length,
     .cost = CEL_COST_ONE,
     .since = 30},
    {0},
};
