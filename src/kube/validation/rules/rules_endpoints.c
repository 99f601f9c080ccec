/* Validation rules for Endpoints and EndpointSlices. */
#include "kube/validation/checker.h"

#include "base/mem.h"
#include "proto/scalar/address.h"

#include <sys/socket.h>

check_fn check_endpoint_subset;
void check_endpoint_subset(struct checker *c, const struct check_scope *at)
{
    struct mp ports = check_get(at, "ports");
    if (check_empty(check_get(at, "addresses")) && check_empty(check_get(at, "notReadyAddresses")))
        check_required(c, "", "must specify `addresses` or `notReadyAddresses`");
    unsigned i = 0;
    for (struct mp_iter it = mp_items(ports); mp_iter_next(&it); i++) {
        mem_auto char *name = mem_printf("ports[%u].name", i);
        if (ports.count > 1 && check_empty(mp_get(it.value, "name"))) check_required(c, name, NULL);
    }
}

static const char *address_wrong(struct mp type, struct str text)
{
    unsigned char ip[16];
    int family = address_parse(text, ip);
    if (mp_is(type, "IPv4") && family != AF_INET)
        return family ? "must be an IPv4 address" : CHECK_NO_IP;
    if (mp_is(type, "IPv6") && family != AF_INET6)
        return family ? "must be an IPv6 address" : CHECK_NO_IP;
    if (mp_is(type, "IPv6") && name_check_canonical_ip(text)) return name_check_canonical_ip(text);
    if (mp_is(type, "IPv4") || mp_is(type, "IPv6")) return name_check_endpoint_ip(text);
    if (!mp_is(type, "FQDN")) return NULL;
    if (str_ends(text, ".")) text.n--;
    const char *wrong = name_check_dns_subdomain(text);
    if (wrong || memchr(text.p, '.', text.n)) return wrong;
    return "should be a domain with at least two segments separated by dots";
}

check_fn check_endpoint_addresses;
void check_endpoint_addresses(struct checker *c, const struct check_scope *at)
{
    struct mp type = check_get(at, "addressType");
    unsigned i = 0, k;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct mp_iter inner = mp_items(mp_get(it.value, "addresses"));
        for (k = 0; mp_iter_next(&inner); k++) {
            const char *wrong = address_wrong(type, mp_str(inner.value));
            if (!wrong) continue;
            mem_auto char *sub = mem_printf("endpoints[%u].addresses[%u]", i, k);
            check_invalid(c, sub, inner.value, wrong);
        }
    }
}
