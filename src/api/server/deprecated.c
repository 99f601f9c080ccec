#include "api/server/deprecated.h"

#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"

static const struct {
    /* A NULL kind matches all kinds that have no row of their own. A version that has gained kinds since Kubernetes
     * 1.20 must name the old ones, because 1.22 did not remove the others. */
    const char *group, *version, *kind;
    unsigned since; /* The Kubernetes minor version that deprecated the API. */
    /* The group that serves the kind in v1, or NULL if there is none. */
    const char *replacement;
} deprecated[] = {
    {.group = "", .version = "v1", .kind = "ComponentStatus", .since = 19},
    {.group = "storage.k8s.io",
     .version = "v1beta1",
     .kind = "CSINode",
     .since = 17,
     .replacement = "storage.k8s.io"},
    {.group = "admissionregistration.k8s.io",
     .version = "v1beta1",
     .since = 16,
     .replacement = "admissionregistration.k8s.io"},
    {.group = "apiextensions.k8s.io",
     .version = "v1beta1",
     .since = 16,
     .replacement = "apiextensions.k8s.io"},
    {.group = "apiregistration.k8s.io",
     .version = "v1beta1",
     .since = 19,
     .replacement = "apiregistration.k8s.io"},
    {.group = "authentication.k8s.io",
     .version = "v1beta1",
     .kind = "TokenReview",
     .since = 19,
     .replacement = "authentication.k8s.io"},
    {.group = "authorization.k8s.io",
     .version = "v1beta1",
     .since = 19,
     .replacement = "authorization.k8s.io"},
    {.group = "certificates.k8s.io",
     .version = "v1beta1",
     .kind = "CertificateSigningRequest",
     .since = 19,
     .replacement = "certificates.k8s.io"},
    {.group = "coordination.k8s.io",
     .version = "v1beta1",
     .since = 19,
     .replacement = "coordination.k8s.io"},
    {.group = "extensions", .version = "v1beta1", .since = 14, .replacement = "networking.k8s.io"},
    {.group = "networking.k8s.io",
     .version = "v1beta1",
     .since = 19,
     .replacement = "networking.k8s.io"},
    {.group = "rbac.authorization.k8s.io",
     .version = "v1beta1",
     .since = 17,
     .replacement = "rbac.authorization.k8s.io"},
    {.group = "scheduling.k8s.io",
     .version = "v1beta1",
     .since = 14,
     .replacement = "scheduling.k8s.io"},
    {.group = "storage.k8s.io", .version = "v1beta1", .since = 19, .replacement = "storage.k8s.io"},
};

static void deprecated_describe(const struct kind_version *v, struct buf *text)
{
    const char *kind = v->kind->kind;
    for (size_t i = 0; i < COUNT_OF(deprecated); i++) {
        bool matches = !deprecated[i].kind || !strcmp(deprecated[i].kind, kind);
        if (!matches || strcmp(deprecated[i].group, v->group) != 0 ||
            strcmp(deprecated[i].version, v->version) != 0)
            continue;
        buf_printf(text, "%s %s is deprecated in v1.%u+", v->api_version, kind,
                   deprecated[i].since);
        if (deprecated[i].replacement)
            buf_printf(text, ", unavailable in v1.22+; use %s/v1 %s", deprecated[i].replacement,
                       kind);
        return;
    }
}

static void deprecated_describe_custom(const struct definition_version *v, struct buf *text)
{
    if (v->warning) {
        buf_puts(text, v->warning);
        return;
    }
    buf_printf(text, "%s %s is deprecated", v->served.api_version, v->kind.kind);
    for (const struct definition_version *newer = v->definition->versions; newer < v; newer++) {
        if (!newer->is_served || newer->deprecated) continue;
        buf_printf(text, "; use %s %s", newer->served.api_version, v->kind.kind);
        return;
    }
}

void deprecated_warn(struct request *r)
{
    buf_auto struct buf text = BUF_INIT;
    if (r->route.kind == kind_endpoints && !legacy_setting_is_enabled(r->api))
        buf_puts(&text,
                 "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice");
    else if (!r->definition)
        deprecated_describe(r->route.served, &text);
    else if (definition_of(r->route.kind)->deprecated)
        deprecated_describe_custom(definition_of(r->route.kind), &text);
    if (!text.len) return;
    reply_warn(r, buf_str(&text));
    request_annotate(r, "k8s.io/deprecated", STR("true"));
}
