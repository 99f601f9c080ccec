#include "api/connect/proxy_place.h"

#include "proto/object/named.h"

bool proxy_name_parse(struct str text, struct proxy_name *out)
{
    struct str parts[3];
    unsigned n = 0;
    while (n < 3 && str_split(&text, ':', &parts[n])) n++;
    if (text.p || !n) return false;
    const struct str none = STR("");
    *out =
        (struct proxy_name){n == 3 ? parts[0] : none, parts[n == 3], n > 1 ? parts[n - 1] : none};
    bool known = !out->scheme.n || str_is(out->scheme, "http") || str_is(out->scheme, "https");
    return known && out->name.n;
}

int pod_proxy_port(const struct object *pod, const struct proxy_name *name, unsigned *port,
                   struct error *err)
{
    uint64_t number = 0;
    if (name->port.n && str_to_u64(name->port, &number)) {
        if (number < 1 || number > 65535)
            return error_set(err, E_INVALID, "invalid port %.*s", STR_ARGS(name->port));
        *port = (unsigned)number;
        return 0;
    }
    mp_each(c, doc_path(pod->body, "spec.containers"))
        mp_each(p, mp_get(c.value, "ports")) {
            if (name->port.n && !str_eq(name->port, mp_str(mp_get(p.value, "name")))) continue;
            *port = (unsigned)mp_i64(mp_get(p.value, "containerPort"), 0);
            return 0;
        }
    if (name->port.n)
        return error_set(err, E_INVALID, "pod %s has no port called \"%.*s\"", pod->id->name,
                         STR_ARGS(name->port));
    *port = str_is(name->scheme, "https") ? 443 : 80;
    return 0;
}

int service_port_name(const struct object *service, struct str number, struct str *name,
                      struct error *err)
{
    int64_t wanted = 0;
    if (!str_to_i64(number, &wanted)) wanted = -1; /* No port has this number. */
    mp_each(it, doc_path(service->body, "spec.ports"))
        if (mp_i64(mp_get(it.value, "port"), 0) == wanted) {
            *name = mp_str(mp_get(it.value, "name"));
            return 0;
        }
    return error_set(err, E_NOTFOUND, "no service port %.*s found for service \"%s\"",
                     STR_ARGS(number), service->id->name);
}

/* Returns the number of the subset's port with this name, or 0 if there is none. */
static unsigned subset_port(struct mp subset, struct str port)
{
    return (unsigned)mp_i64(mp_get(named_item(mp_get(subset, "ports"), port), "port"), 0);
}

int endpoints_choose(const struct object *endpoints, struct str port_name, uint32_t random,
                     struct endpoint *out, struct error *err)
{
    struct mp subsets = doc_path(endpoints->body, "subsets");
    uint32_t count = 0;
    mp_each(it, subsets)
        if (subset_port(it.value, port_name)) count += mp_get(it.value, "addresses").count;
    uint32_t skip = count ? random % count : 0;
    for (struct mp_iter it = mp_items(subsets); count && mp_iter_next(&it);) {
        struct mp addresses = mp_get(it.value, "addresses");
        unsigned port = subset_port(it.value, port_name);
        if (!port) continue;
        if (skip < addresses.count) {
            struct mp address = mp_at(addresses, skip);
            *out = (struct endpoint){mp_str(mp_get(address, "ip")),
                                     mp_str(mp_path(address, "targetRef.name")), port};
            return 0;
        }
        skip -= addresses.count;
    }
    return error_set(err, E_NOTFOUND, "no endpoints available for service \"%s\"",
                     endpoints->id->name);
}

void proxy_put_location(const struct node_call *c, struct str location, struct buf *out)
{
    struct str path = location, host = {0};
    const char *slashes = memmem(path.p, path.n, "://", 3);
    const char *first = memchr(path.p, '/', path.n);
    if (slashes && first == slashes + 1)
        path.n -= (size_t)(slashes + 1 - path.p), path.p = slashes + 1;
    if (str_starts(path, "//")) { /* The URL is scheme://host/path or //host/path. */
        struct str rest = {path.p + 2, path.n - 2};
        const char *end = memchr(rest.p, '/', rest.n);
        host = (struct str){rest.p, end ? (size_t)(end - rest.p) : rest.n};
        path = (struct str){rest.p + host.n, rest.n - host.n};
    }
    bool here = !host.n || str_is(host, c->peer) || str_is(host, c->host);
    if (!here || !str_starts(path, "/")) { /* Relative URLs and other servers need no change. */
        buf_append(out, location.p, location.n);
        return;
    }
    if (host.n && str_is(host, c->host)) /* The host that the client used is kept. */
        buf_append(out, location.p, (size_t)(path.p - location.p));
    if (!str_starts(path, c->base)) buf_puts(out, c->base);
    buf_append(out, path.p, path.n);
}
