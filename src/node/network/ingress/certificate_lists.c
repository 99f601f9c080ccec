#include "node/network/ingress/certificate_lists.h"

#include "base/mem.h"

/* HAProxy accepts lines of up to 2,048 words and 64 KB, and a host name has up to 253 bytes. */
enum { HOSTS_PER_LINE = 200, HOST_MAX = 253 };

struct certificate_list *certificate_list_of(const struct certificate_lists *lists, uint16_t port)
{
    for (unsigned i = 0; i < lists->count; i++)
        if (lists->items[i].port == port) return &lists->items[i];
    return NULL;
}

static struct certificate_list *list_need(struct certificate_lists *lists, uint16_t port)
{
    struct certificate_list *list = certificate_list_of(lists, port);
    if (list) return list;
    mem_grow(lists->items, lists->count, lists->cap, 4);
    lists->items[lists->count] = (struct certificate_list){.port = port};
    return &lists->items[lists->count++];
}

/* Only these characters are allowed, because others have a special meaning in HAProxy's crt-list, and the names in a
 * certificate may contain anything. */
static bool is_host(struct str host)
{
    for (size_t i = 0; i < host.n; i++)
        if (!host.p[i] || !strchr("abcdefghijklmnopqrstuvwxyz0123456789.-_*", host.p[i]))
            return false;
    return host.n && host.n <= HOST_MAX;
}

/* Claims a host for a certificate. Returns true if the host should be listed with it. Line order cannot settle a
 * conflict, because HAProxy prefers an ECDSA certificate to an RSA one wherever it is listed. A single object may
 * provide both kinds for a host. */
static bool host_claim(struct certificate_list *list, struct str host,
                       const struct route_certificate *c, struct notices *notices)
{
    const struct route_certificate *first = map_get(&list->claims, host.p, host.n);
    if (!first) {
        map_put(&list->claims, host.p, host.n, (void *)c);
        return true;
    }
    if (first->ns == c->ns && strcmp(first->secret, c->secret) == 0) return false;
    if (view_object_same(&first->owner, &c->owner)) return true;
    notices_add(notices, NOTICE_TLS_HOST_TAKEN, &c->owner,
                "the Secret %s is not used for %.*s, because the older %s %s/%s has a certificate "
                "for this host",
                c->secret, STR_ARGS(host), view_object_kind(&first->owner), first->owner.ns,
                first->owner.name);
    return false;
}

static void list_add(struct certificate_list *list, const char *dir, const struct certificate *file,
                     const struct route_certificate *c, struct notices *notices)
{
    struct str rest = *c->hosts ? str_of(c->hosts) : buf_str(&file->names), host;
    unsigned count = 0;
    while (str_split(&rest, ' ', &host)) {
        if (!is_host(host) || !host_claim(list, host, c, notices)) continue;
        if (count % HOSTS_PER_LINE == 0)
            buf_printf(&list->lines, "%s%s/%s", count ? "\n" : "", dir, file->file);
        buf_printf(&list->lines, " %.*s", STR_ARGS(host));
        count++;
    }
    if (count)
        buf_putc(&list->lines, '\n');
    else if (!list->lines.len) /* A certificate without any host can still be the port's default. */
        buf_printf(&list->lines, "%s/%s\n", dir, file->file);
}

void certificate_lists_make(const struct certificates *all, const char *dir, const struct routes *r,
                            struct certificate_lists *out, struct notices *notices)
{
    for (unsigned i = 0; i < r->certificate_count; i++) {
        const struct route_certificate *c = &r->certificates[i];
        const struct certificate *file = certificates_find(all, c);
        if (!file) continue;
        if (file->state == CERTIFICATE_USABLE)
            list_add(list_need(out, c->port), dir, file, c, notices);
        else if (file->state == CERTIFICATE_MISSING)
            notices_add(notices, NOTICE_CERTIFICATE_MISSING, &c->owner,
                        "HTTPS is served without the Secret %s/%s: %s", c->ns, c->secret,
                        file->why.text);
        else
            notices_add(notices, NOTICE_CERTIFICATE_REFUSED, &c->owner,
                        "HTTPS is served without the Secret %s/%s until it holds a complete "
                        "certificate chain and one key, of a strength that OpenSSL accepts: %s",
                        c->ns, c->secret, file->why.text);
    }
}

void certificate_lists_free(struct certificate_lists *lists)
{
    for (unsigned i = 0; i < lists->count; i++) {
        buf_free(&lists->items[i].lines);
        map_free(&lists->items[i].claims);
    }
    mem_free(lists->items);
}
