#include "proto/object/ingress_annotations.h"

#include "base/mem.h"

#include <string.h>

/* Whose annotations are for a proxy; also those of domains below these. */
static const char *const domains[] = {
    "ingress.kubernetes.io", "nginx.org",        "nginx.com",         "haproxy.org",
    "haproxy.com",           "konghq.com",       "projectcontour.io", "haproxy-ingress.github.io",
    "networking.gke.io",     "getambassador.io", "zalando.org",       "k8s.apisix.apache.org",
};

#define ROUTE "an HTTPRoute with "
/* What to use instead. The first row counts with whose name an annotation begins, after its slash. */
static const struct {
    const char *name, *instead;
    const char *harmless; /* the value that asks for what is done anyway */
} annotations[] = {
    {"rewrite", ROUTE "the filter URLRewrite", NULL},
    {"upstream-vhost", ROUTE "the filter URLRewrite", NULL},
    {"ssl-redirect", ROUTE "the filter RequestRedirect", "false"},
    {"force-ssl-redirect", ROUTE "the filter RequestRedirect", "false"},
    {"permanent-redirect", ROUTE "the filter RequestRedirect", NULL},
    {"temporal-redirect", ROUTE "the filter RequestRedirect", NULL},
    {"app-root", ROUTE "the filter RequestRedirect", NULL},
    {"canary", ROUTE "weights or header matches", "false"},
    {"custom-headers", ROUTE "the filter ResponseHeaderModifier", NULL},
    {"server-alias", "a rule for each host", NULL},
    {"use-regex", "paths of type Prefix or Exact", "false"},
    {"backend-protocol", "for gRPC an HTTPRoute, and appProtocol of the Service's port", "HTTP"},
    {"whitelist-source-range", "nothing, so all clients are admitted", NULL},
    {"allowlist-source-range", "nothing, so all clients are admitted", NULL},
    {"denylist-source-range", "nothing, so all clients are admitted", NULL},
    {"auth", "nothing, so requests are not authenticated", NULL},
    {"proxy-body-size", "nothing, as bodies have no limit", NULL},
    {"service-upstream", "", "true"},
    {"enable-cors", "", "false"},
};
enum { ANNOTATIONS = COUNT_OF(annotations) };

/* "kubernetes.io/ingress.class" is honoured; others that begin so are for clouds. */
static bool is_for_proxies(struct str key)
{
    const char *slash = key.n ? memchr(key.p, '/', key.n) : NULL;
    struct str domain = {key.p, slash ? (size_t)(slash - key.p) : 0};
    if (str_starts(key, "kubernetes.io/ingress."))
        return !str_is(key, "kubernetes.io/ingress.class");
    for (size_t i = 0; i < COUNT_OF(domains); i++) {
        size_t n = strlen(domains[i]);
        if (str_ends(domain, domains[i]) && (domain.n == n || domain.p[domain.n - n - 1] == '.'))
            return true;
    }
    return false;
}

static void put_annotation(struct buf *out, struct str key, struct str value)
{
    const char *slash = memchr(key.p, '/', key.n);
    struct str name = {slash + 1, key.n - (size_t)(slash + 1 - key.p)};
    size_t i = 0;
    while (i < ANNOTATIONS && !str_starts(name, annotations[i].name)) i++;
    if (i < ANNOTATIONS && annotations[i].harmless && str_is(value, annotations[i].harmless))
        return;
    buf_printf(out, "%s%.*s", out->len ? ", " : "", STR_ARGS(key));
    if (i < ANNOTATIONS && *annotations[i].instead)
        buf_printf(out, " (instead: %s)", annotations[i].instead);
}

void ingress_put_foreign_annotations(struct mp annotations, struct buf *out)
{
    for (struct mp_iter it = mp_items(annotations); mp_iter_next(&it);)
        if (is_for_proxies(it.key)) put_annotation(out, it.key, mp_str(it.value));
}
