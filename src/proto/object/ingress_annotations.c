#include "proto/object/ingress_annotations.h"

#include "base/mem.h"

#include <string.h>

/* The domains whose annotations configure other ingress proxies. Their subdomains count too. */
static const char *const domains[] = {
    "ingress.kubernetes.io", "nginx.org",        "nginx.com",         "haproxy.org",
    "haproxy.com",           "konghq.com",       "projectcontour.io", "haproxy-ingress.github.io",
    "networking.gke.io",     "getambassador.io", "zalando.org",       "k8s.apisix.apache.org",
};

#define ROUTE "an HTTPRoute with "
/* The alternatives to suggest. An annotation uses the first row whose name is a prefix of the part after its slash. */
static const struct {
    const char *name, *instead;
    /* The value that requests what Logship does anyway, and is therefore not reported. */
    const char *harmless;
} annotations[] = {
    {.name = "rewrite", .instead = ROUTE "the filter URLRewrite"},
    {.name = "upstream-vhost", .instead = ROUTE "the filter URLRewrite"},
    {.name = "ssl-redirect", .instead = ROUTE "the filter RequestRedirect", .harmless = "false"},
    {.name = "force-ssl-redirect",
     .instead = ROUTE "the filter RequestRedirect",
     .harmless = "false"},
    {.name = "permanent-redirect", .instead = ROUTE "the filter RequestRedirect"},
    {.name = "temporal-redirect", .instead = ROUTE "the filter RequestRedirect"},
    {.name = "app-root", .instead = ROUTE "the filter RequestRedirect"},
    {.name = "canary", .instead = ROUTE "weights or header matches", .harmless = "false"},
    {.name = "custom-headers", .instead = ROUTE "the filter ResponseHeaderModifier"},
    {.name = "server-alias", .instead = "a rule for each host"},
    {.name = "use-regex", .instead = "paths of type Prefix or Exact", .harmless = "false"},
    {.name = "backend-protocol",
     .instead = "for gRPC an HTTPRoute, and appProtocol of the Service's port",
     .harmless = "HTTP"},
    {.name = "whitelist-source-range", .instead = "nothing, so all clients are admitted"},
    {.name = "allowlist-source-range", .instead = "nothing, so all clients are admitted"},
    {.name = "denylist-source-range", .instead = "nothing, so all clients are admitted"},
    {.name = "auth", .instead = "nothing, so requests are not authenticated"},
    {.name = "proxy-body-size", .instead = "nothing, as bodies have no limit"},
    {.name = "service-upstream", .instead = "", .harmless = "true"},
    {.name = "enable-cors", .instead = "", .harmless = "false"},
};
enum { ANNOTATIONS = COUNT_OF(annotations) };

/* Returns whether the annotation is meant for another ingress controller. Logship honors "kubernetes.io/ingress.class";
 * the other keys that start with "kubernetes.io/ingress." are for cloud providers. */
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
    mp_each(it, annotations)
        if (is_for_proxies(it.key)) put_annotation(out, it.key, mp_str(it.value));
}
