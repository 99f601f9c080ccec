/* Checks of single strings for the `name` rules in rules.tsv. The checks for object names are in names.h. */
#include "base/mem.h"
#include "kube/validation/checker.h"
#include "proto/scalar/address.h"

#include <ctype.h>

#define PORT_NAME_PLAIN  "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)"
#define PORT_NAME_LETTER "must contain at least one letter (a-z)"

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

const char *name_check_port_name(struct str s)
{
    enum { PORT_NAME_MAX = 15 };
    bool letter = false, plain = true;
    if (s.n > PORT_NAME_MAX) return "must be no more than 15 characters";
    for (size_t i = 0; i < s.n; i++) {
        bool lower = s.p[i] >= 'a' && s.p[i] <= 'z';
        plain &= lower || is_digit(s.p[i]) || s.p[i] == '-';
        letter |= lower;
    }
    if (!plain) return letter ? PORT_NAME_PLAIN : PORT_NAME_PLAIN "\n" PORT_NAME_LETTER;
    if (!letter) return PORT_NAME_LETTER;
    for (size_t i = 0; i + 1 < s.n; i++)
        if (s.p[i] == '-' && s.p[i + 1] == '-') return "must not contain consecutive hyphens";
    if (s.p[0] == '-' || s.p[s.n - 1] == '-') return "must not begin or end with a hyphen";
    return NULL;
}

const char *name_check_env_name(struct str s)
{
    if (!s.n) return "environment variable name must be non-empty";
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < ' ' || s.p[i] > '~' || s.p[i] == '=')
            return "a valid environment variable name must consist only of printable ASCII "
                   "characters other than '='";
    return NULL;
}

const char *name_check_kind(struct str s)
{
    mem_auto char *lower = mem_strndup(s.n ? s.p : "", s.n);
    for (char *p = lower; *p; p++) *p = (char)tolower((unsigned char)*p);
    return name_check_dns_1035((struct str){lower, s.n});
}

const char *name_check_api_version(struct str s)
{
    struct str version = s, group;
    if (s.n && memchr(s.p, '/', s.n)) {
        str_split(&version, '/', &group);
        const char *wrong = group.n ? name_check_dns_subdomain(group) : NULL;
        if (wrong) return wrong;
    }
    return version.n ? name_check_dns_1035(version) : "version must be specified";
}

static bool ip_is_mapped(struct ip ip)
{
    static const uint8_t prefix[12] = {[10] = 0xff, [11] = 0xff};
    return ip.size == 16 && memcmp(ip.bytes, prefix, sizeof prefix) == 0;
}

const char *name_check_ip(struct str s)
{
    struct ip ip;
    if (!ip_parse(s, &ip)) return CHECK_NO_IP;
    return ip_is_mapped(ip) ? "must not be an IPv4-mapped IPv6 address" : NULL;
}

const char *name_check_canonical_ip(struct str s)
{
    struct ip ip;
    char text[IP_TEXT];
    if (!ip_parse(s, &ip) || ip_is_mapped(ip)) return name_check_ip(s);
    return str_is(s, ip_text(ip, text)) ? NULL : "must be in canonical form";
}

const char *name_check_endpoint_ip(struct str s)
{
    struct ip ip;
    if (!ip_parse(s, &ip) || ip_is_mapped(ip)) return name_check_ip(s);
    const uint8_t *b = ip.bytes;
    bool v4 = ip.size == 4;
    if (ip_is_loopback(ip)) return "may not be in the loopback range (127.0.0.0/8, ::1/128)";
    if (v4 ? b[0] == 169 && b[1] == 254 : b[0] == 0xfe && (b[1] & 0xc0) == 0x80)
        return "may not be in the link-local range (169.254.0.0/16, fe80::/10)";
    if (v4 ? b[0] == 224 && b[1] == 0 && b[2] == 0 : b[0] == 0xff && (b[1] & 0x0f) == 0x02)
        return "may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)";
    if (ip_equal(ip, (struct ip){.size = ip.size})) return "may not be unspecified (0.0.0.0 or ::)";
    return NULL;
}

/* Unlike ip_range_parse, this rejects ambiguous forms that different programs may interpret differently. */
const char *name_check_cidr(struct str s)
{
    struct str bits = s, address = {0};
    struct ip_range range;
    struct ip ip;
    if (!ip_range_parse(s, &range) || !str_split(&bits, '/', &address) || !ip_parse(address, &ip))
        return CHECK_NO_CIDR;
    if (bits.n > 1 && bits.p[0] == '0') return "must not have leading 0s in IP or prefix length";
    if (ip_is_mapped(ip)) return "must not have an IPv4-mapped IPv6 address";
    return ip_equal(ip, range.first) ? NULL : "must not have bits set beyond the prefix length";
}

/* As in Kubernetes, a letter takes the place of a final dash and of the character before it. */
const char *check_name_prefix(name_fn *check, struct str s)
{
    if (s.n < 2 || s.p[s.n - 1] != '-') return check(s);
    mem_auto char *masked = mem_copy(s.p, s.n - 1);
    masked[s.n - 2] = 'a';
    return check((struct str){masked, s.n - 1});
}

const char *name_check_dns_prefix(struct str s)
{
    return check_name_prefix(name_check_dns_subdomain, s);
}

const char *name_check_host_path(struct str s)
{
    struct str part;
    while (str_split(&s, '/', &part))
        if (str_is(part, "..")) return "must not contain '..'";
    return NULL;
}

const char *name_check_inner_path(struct str s)
{
    return s.n && s.p[0] == '/' ? "must be a relative path" : name_check_host_path(s);
}

/* Names that start with ".." are reserved for the node's own entries in a volume's directory. Paths that contain a ".."
 * component pass here, because name_check_inner_path reports them. */
const char *name_check_file_path(struct str s)
{
    return str_starts(s, "..") && !name_check_host_path(s) ? "must not start with '..'" : NULL;
}

static const char *check_dotted_parts(name_fn *check, struct str s)
{
    const char *wrong = NULL;
    for (struct str part; !wrong && str_split(&s, '.', &part);) wrong = check(part);
    return wrong;
}

/* The path may be longer than a subdomain, so that it can consist of a namespace and a name. */
const char *name_check_signer(struct str s)
{
    enum { DOMAIN_MAX = 253, SIGNER_MAX = 571 };
    struct str path = s, domain = {0};
    bool dotted = str_split(&path, '/', &domain) && domain.n && memchr(domain.p, '.', domain.n);
    if (!dotted || !path.n || domain.n > DOMAIN_MAX ||
        check_dotted_parts(name_check_dns_label, domain))
        return "must be a fully qualified domain and path of the form 'example.com/signer-name'";
    if (s.n > SIGNER_MAX) return "must be no more than 571 characters";
    return check_dotted_parts(name_check_dns_subdomain, path);
}

/* Each segment between dots or slashes consists of lowercase letters, digits, "-" and "_", and must start and end with
 * a letter or a digit. */
const char *name_check_sysctl(struct str s)
{
    enum { SYSCTL_MAX = 253 };
    bool good = s.n > 0 && s.n <= SYSCTL_MAX, inner = false;
    for (size_t i = 0; good && i < s.n; i++) {
        char c = s.p[i] == '/' ? '.' : s.p[i], next = i + 1 < s.n ? s.p[i + 1] : '.';
        bool plain = (c >= 'a' && c <= 'z') || is_digit(c), ends = next == '.' || next == '/';
        good = plain || (inner && (c == '.' || (!ends && (c == '-' || c == '_'))));
        inner = c != '.';
    }
    if (good && inner) return NULL;
    return "must have at most 253 characters and match regex "
           "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$";
}

const char *name_check_limit_type(struct str s)
{
    const char *wrong = name_check_qualified(s);
    if (wrong || memchr(s.p, '/', s.n)) return wrong;
    if (str_is(s, "Pod") || str_is(s, "Container") || str_is(s, "PersistentVolumeClaim"))
        return NULL;
    return "must be a standard limit type or fully qualified";
}

const char *name_check_finalizer(struct str s)
{
    const char *wrong = name_check_qualified(s);
    if (wrong || memchr(s.p, '/', s.n)) return wrong;
    if (str_is(s, "kubernetes") || str_is(s, "orphan") || str_is(s, "foregroundDeletion"))
        return NULL;
    return "name is neither a standard finalizer name nor is it fully qualified";
}

const char *name_check_three_segments(struct str s)
{
    const char *wrong = name_check_dns_subdomain(s);
    unsigned dots = 0;
    for (size_t i = 0; i < s.n; i++) dots += s.p[i] == '.';
    if (wrong || dots > 1) return wrong;
    return "should be a domain with at least three segments separated by dots";
}

/* Checks for a qualified name, except that uppercase letters are allowed. */
const char *name_check_provisioner(struct str s)
{
    enum { SHOWN_MAX = 512 };
    char lower[SHOWN_MAX];
    if (s.n > sizeof lower) return name_check_qualified(s);
    for (size_t i = 0; i < s.n; i++)
        lower[i] = (char)(s.p[i] >= 'A' && s.p[i] <= 'Z' ? s.p[i] - 'A' + 'a' : s.p[i]);
    return name_check_qualified((struct str){lower, s.n});
}

const char *name_check_flow_url(struct str s)
{
    unsigned stars = 0;
    bool slashes = false;
    if (!s.n) return "must not be empty";
    if (str_is(s, "/") || str_is(s, "*")) return NULL;
    if (s.p[0] != '/') return "must start with slash";
    for (size_t i = 0; i < s.n; i++) {
        stars += s.p[i] == '*';
        slashes |= i && s.p[i] == '/' && s.p[i - 1] == '/';
    }
    if (memchr(s.p, ' ', s.n)) return "must not contain white-space";
    if (slashes) return "must not contain double slash";
    if (stars > 1 || (stars && !str_ends(s, "/*"))) return "wildcard can only do suffix matching";
    return NULL;
}
