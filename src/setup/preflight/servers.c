/* Checks the objects that make the masters call another server, or evaluate a policy. The first releases only stored
 * them, so a cluster may have some that have never had an effect. */
#include "setup/preflight/preflight.h"

#include "base/mem.h"
#include "kube/aggregation/api_service.h"
#include "kube/crd/definition.h"
#include "terminal/print.h"

/* Fetches the Service or Endpoints that a service reference names. `resource` is "services" or "endpoints". */
static int get_named(struct preflight *p, const char *resource, struct mp service,
                     struct session_answer *answer, struct error *err)
{
    struct str ns = mp_str(mp_get(service, "namespace")), name = mp_str(mp_get(service, "name"));
    mem_auto char *path =
        mem_printf("/api/v1/namespaces/%.*s/%s/%.*s", STR_ARGS(ns), resource, STR_ARGS(name));
    return preflight_get(p, path, answer, err);
}

/* Sets *is_dead if the Service is known to have no ready endpoints, and is not of type ExternalName. `service` has the
 * type MP_END if the server is given by a URL. */
static int find_endpoints(struct preflight *p, struct mp service, bool *is_dead, struct error *err)
{
    session_answer_auto struct session_answer own = {0}, endpoints = {0};
    if (service.type != MP_MAP) return 0;
    int rc = get_named(p, "services", service, &own, err);
    if (!rc) rc = get_named(p, "endpoints", service, &endpoints, err);
    if (rc || !own.status || !endpoints.status) return rc;
    *is_dead = !mp_is(mp_path(mp_read_buf(&own.packed), "spec.type"), "ExternalName");
    mp_each(it, mp_get(mp_read_buf(&endpoints.packed), "subsets"))
        if (mp_get(it.value, "addresses").count) *is_dead = false;
    return 0;
}

/* Reports a conversion webhook or aggregated API server. */
static int check_server(struct preflight *p, const char *resource, struct str name,
                        struct mp service, const char *effect, struct error *err)
{
    bool is_dead = false;
    int rc = find_endpoints(p, service, &is_dead, err);
    if (rc) return rc;
    print_line(stdout, "%s %.*s: %s%s", resource, STR_ARGS(name),
               is_dead ? "its Service has no ready pod, but " : "", effect);
    p->servers.all++;
    p->servers.bad += is_dead;
    return 0;
}

int preflight_conversion(struct preflight *p, const struct definition *d, struct str name,
                         struct error *err)
{
    if (d->webhook.type != MP_MAP || d->version_count < 2) return 0;
    return check_server(p, kind_crd->resource, name, mp_path(d->webhook, "clientConfig.service"),
                        "its conversion webhook is called", err);
}

static int check_api_service(struct preflight *p, const struct kind_version *listed,
                             struct mp object, void *arg, struct error *err)
{
    (void)arg;
    if (!api_service_is_remote(mp_get(object, "spec"))) return 0;
    return check_server(p, listed->kind->resource, mp_str(mp_path(object, "metadata.name")),
                        mp_path(object, "spec.service"),
                        "requests for its group and version go to its server", err);
}

static int check_webhooks(struct preflight *p, const struct kind_version *listed,
                          struct mp configuration, void *arg, struct error *err)
{
    (void)arg;
    struct str of = mp_str(mp_path(configuration, "metadata.name"));
    int rc = 0;
    for (struct mp_iter it = mp_items(mp_get(configuration, "webhooks"));
         !rc && mp_iter_next(&it);) {
        struct str name = mp_str(mp_get(it.value, "name"));
        bool is_dead = false;
        if (mp_is(mp_get(it.value, "failurePolicy"), "Fail"))
            rc = find_endpoints(p, mp_path(it.value, "clientConfig.service"), &is_dead, err);
        if (is_dead)
            print_line(stdout, "%s %.*s: webhook %.*s fails, since its Service has no ready pod",
                       listed->kind->resource, STR_ARGS(of), STR_ARGS(name));
        p->webhooks.all++;
        p->webhooks.bad += is_dead;
    }
    return rc;
}

static int print_policy(struct preflight *p, const struct kind_version *listed, struct mp binding,
                        void *arg, struct error *err)
{
    (void)p, (void)arg, (void)err;
    struct str name = mp_str(mp_path(binding, "metadata.name"));
    struct str policy = mp_str(mp_path(binding, "spec.policyName"));
    print_line(stdout, "%s %.*s: the policy \"%.*s\" is evaluated", listed->kind->resource,
               STR_ARGS(name), STR_ARGS(policy));
    return 0;
}

int preflight_servers(struct preflight *p, struct error *err)
{
    static const struct {
        const struct kind *const *kind;
        preflight_item_fn *check;
    } checks[] = {
        {.kind = &kind_mutating_webhooks, .check = check_webhooks},
        {.kind = &kind_validating_webhooks, .check = check_webhooks},
        {.kind = &kind_mutating_binding, .check = print_policy},
        {.kind = &kind_validating_binding, .check = print_policy},
        {.kind = &kind_apiservice, .check = check_api_service},
    };
    int rc = 0;
    for (size_t i = 0; !rc && i < COUNT_OF(checks); i++)
        rc = preflight_list(p, *checks[i].kind, checks[i].check, NULL, err);
    return rc;
}
