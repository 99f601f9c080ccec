#include "api/server/deprecated.h"

#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"

static const struct {
    const char *group, *version, *kind; /* NULL: all kinds without a line of their own */
    unsigned since;                     /* Kubernetes 1.N */
    const char *replacement;            /* the group that has the kind in v1; NULL: none has */
} deprecated[] = {
    {"", "v1", "ComponentStatus", 19, NULL},
    {"storage.k8s.io", "v1beta1", "CSINode", 17, "storage.k8s.io"},
    {"admissionregistration.k8s.io", "v1beta1", NULL, 16, "admissionregistration.k8s.io"},
    {"apiextensions.k8s.io", "v1beta1", NULL, 16, "apiextensions.k8s.io"},
    {"apiregistration.k8s.io", "v1beta1", NULL, 19, "apiregistration.k8s.io"},
    {"authentication.k8s.io", "v1beta1", NULL, 19, "authentication.k8s.io"},
    {"authorization.k8s.io", "v1beta1", NULL, 19, "authorization.k8s.io"},
    {"certificates.k8s.io", "v1beta1", NULL, 19, "certificates.k8s.io"},
    {"coordination.k8s.io", "v1beta1", NULL, 19, "coordination.k8s.io"},
    {"extensions", "v1beta1", NULL, 14, "networking.k8s.io"},
    {"networking.k8s.io", "v1beta1", NULL, 19, "networking.k8s.io"},
    {"rbac.authorization.k8s.io", "v1beta1", NULL, 17, "rbac.authorization.k8s.io"},
    {"scheduling.k8s.io", "v1beta1", NULL, 14, "scheduling.k8s.io"},
    {"storage.k8s.io", "v1beta1", NULL, 19, "storage.k8s.io"},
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
    if (v->warning)
        buf_puts(text, v->warning);
    else
        buf_printf(text, "%s %s is deprecated", v->served.api_version, v->kind.kind);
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
