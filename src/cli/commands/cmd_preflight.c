/* `logship preflight` lists the objects in a running cluster that this version would reject after an upgrade. */
#include "cli/access/session.h"
#include "cli/commands/commands.h"

#include "base/arena.h"
#include "base/mem.h"
#include "cli/options/print.h"
#include "kube/admission/pod_security/pod_security.h"
#include "kube/aggregation/api_service.h"
#include "kube/cel/rules/rules.h"
#include "kube/crd/definition_read.h"
#include "kube/validation/structural_validate.h"
#include "net/http_client/http_client.h"

#include <stdio.h>

static const char about[] =
    "Check a running cluster before upgrading it to this version. The command changes nothing.\n"
    "It lists what older versions accepted but this version would reject:\n\n"
    "- Custom resources that violate the schema or validation rules (x-kubernetes-validations)\n"
    "  of their CRD. Updates that do not touch the invalid field still succeed.\n"
    "- Pods that violate the Pod Security level of their namespace. They keep running, but\n"
    "  could not be recreated.\n"
    "- Admission webhooks with failurePolicy Fail whose Service has no pods. Older versions\n"
    "  never called them, but this version rejects every request that they match. Delete\n"
    "  their configuration before upgrading.\n"
    "- APIServices whose Service has no pods. Their API group would return 503, kubectl would\n"
    "  print warnings, and namespace deletion would not finish. Delete them before upgrading.\n"
    "- Conversion webhooks whose Service has no pods. Objects would be readable only in the\n"
    "  version in which they are stored.\n\n"
    "Exits with status 1 if it finds any of these. It also lists the admission policies that\n"
    "older versions only stored and that this version evaluates.\n\n"
    "    logship preflight --kubeconfig admin.conf";

enum { PAGE = 500 };

struct preflight {
    struct session *session;
    unsigned long long objects, broken, bad_rules, pods, insecure, webhooks, dead, servers, missing;
};

/* Reads the list at `path` page by page, and calls `fn` for each item. */
static int each_item(struct preflight *p, const char *path,
                     int (*fn)(struct preflight *p, struct mp item, const void *arg,
                               struct error *err),
                     const void *arg, struct error *err)
{
    buf_auto struct buf next = BUF_INIT;
    do {
        buf_auto struct buf target = BUF_INIT;
        session_answer_auto struct session_answer answer = {0};
        buf_printf(&target, "%s?limit=%d", path, PAGE);
        if (next.len) {
            buf_puts(&target, "&continue=");
            http_put_escaped((struct str){next.data, next.len}, "", &target);
        }
        const struct session_call call = {.method = "GET", .path = target.data};
        int rc = session_request(p->session, &call, &answer, err);
        if (rc) return rc;
        /* Status 404 means that the server is an older version without this kind. */
        if (answer.status == 404) return 0;
        if (answer.status != 200) return session_refusal(p->session, &answer, NULL, err);
        struct mp list = mp_read(answer.packed.data, answer.packed.len);
        for (struct mp_iter it = mp_items(mp_get(list, "items")); !rc && mp_iter_next(&it);)
            rc = fn(p, it.value, arg, err);
        if (rc) return rc;
        struct str more = mp_str(mp_path(list, "metadata.continue"));
        buf_clear(&next);
        if (more.n) buf_append(&next, more.p, more.n);
    } while (next.len);
    return 0;
}

static void print_causes(const struct definition_version *v, struct mp object,
                         const struct causes *causes)
{
    struct str ns = mp_str(mp_path(object, "metadata.namespace"));
    struct str name = mp_str(mp_path(object, "metadata.name"));
    for (size_t i = 0; i < causes->count; i++)
        print_line(stdout, "%s %.*s%s%.*s: %s: %s", v->kind.key, STR_ARGS(ns), ns.n ? "/" : "",
                   (int)name.n, name.p, causes->items[i].field, causes->items[i].message);
}

static int check_object(struct preflight *p, struct mp object, const void *version,
                        struct error *err)
{
    (void)err;
    const struct definition_version *v = version;
    struct causes causes = {0};
    if (structural_validate(v->structural, object, (struct mp){0}, "", &causes))
        cel_rules_check(v->rules, object, (struct mp){0}, &causes, &causes);
    print_causes(v, object, &causes);
    p->objects++;
    p->broken += causes.count > 0;
    causes_free(&causes);
    return 0;
}

/* Compiles a CRD. Returns NULL if it cannot be compiled, in which case none of its objects can be served. */
/* Every served version lists all objects, so checking one version is enough. The storage version is preferred if it is
 * served. */
static const struct definition_version *choose_version(const struct definition *d)
{
    const struct definition_version *chosen = NULL;
    for (unsigned i = 0; i < d->version_count; i++)
        if (d->versions[i].is_served && (!chosen || d->versions[i].is_storage))
            chosen = &d->versions[i];
    return chosen;
}

/* Fetches the Service or Endpoints that a service reference names. `resource` is "services" or "endpoints". */
static int get_named(struct preflight *p, const char *resource, struct mp service,
                     struct session_answer *answer, struct error *err)
{
    struct str ns = mp_str(mp_get(service, "namespace")), name = mp_str(mp_get(service, "name"));
    mem_auto char *path =
        mem_printf("/api/v1/namespaces/%.*s/%s/%.*s", STR_ARGS(ns), resource, STR_ARGS(name));
    const struct session_call call = {.method = "GET", .path = path};
    return session_request(p->session, &call, answer, err);
}

/* Sets *found if the Service has ready endpoints or is of type ExternalName. */
static int find_endpoints(struct preflight *p, struct mp service, bool *found, struct error *err)
{
    session_answer_auto struct session_answer own = {0}, endpoints = {0};
    int rc = get_named(p, "services", service, &own, err);
    if (!rc) rc = get_named(p, "endpoints", service, &endpoints, err);
    if (rc) return rc;
    *found = mp_is(mp_path(mp_read_buf(&own.packed), "spec.type"), "ExternalName");
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&endpoints.packed), "subsets"));
         mp_iter_next(&it);)
        *found = *found || mp_get(it.value, "addresses").count;
    return 0;
}

/* Reports a conversion webhook or aggregated API server, which older versions never called. `service` has the type
 * MP_END if the server is given by a URL. */
static int check_server(struct preflight *p, const char *resource, struct mp object,
                        struct mp service, const char *effect, struct error *err)
{
    struct str name = mp_str(mp_path(object, "metadata.name"));
    bool found = true;
    int rc = service.type == MP_MAP ? find_endpoints(p, service, &found, err) : 0;
    if (rc) return rc;
    print_line(stdout, "%s %.*s: %s%s", resource, STR_ARGS(name),
               found ? "" : "its Service has no ready pod, but ", effect);
    p->servers++;
    p->missing += !found;
    return 0;
}

static int check_kind(struct preflight *p, struct mp crd, const void *arg, struct error *err)
{
    (void)arg;
    struct definition *d = definition_read(crd);
    const struct definition_version *v = d && d->established ? choose_version(d) : NULL;
    int rc = 0;
    if (v) {
        mem_auto char *path = mem_printf("/apis/%s/%s", v->served.api_version, v->kind.resource);
        if (v->bad_rules)
            print_line(stdout, "%s: a rule cannot be used: %s", v->kind.key, v->bad_rules);
        p->bad_rules += v->bad_rules != NULL;
        rc = each_item(p, path, check_object, v, err);
    }
    if (!rc && v && d->webhook.type == MP_MAP && d->version_count > 1)
        rc = check_server(p, "customresourcedefinitions", crd,
                          mp_path(d->webhook, "clientConfig.service"),
                          "its conversion webhook is called", err);
    definition_unref(d);
    return rc;
}

static int check_pod(struct preflight *p, struct mp pod, const void *standard, struct error *err)
{
    (void)err;
    buf_auto struct buf why = BUF_INIT, name = BUF_INIT;
    p->pods++;
    if (pod_standard_allows(standard, mp_get(pod, "metadata"), mp_get(pod, "spec"), true, &why))
        return 0;
    struct str ns = mp_str(mp_path(pod, "metadata.namespace"));
    struct str own = mp_str(mp_path(pod, "metadata.name"));
    pod_standard_put(standard, &name);
    print_line(stdout, "pods %.*s/%.*s: violates PodSecurity \"%s\": %s", (int)ns.n, ns.p,
               (int)own.n, own.p, name.data, why.data);
    p->insecure++;
    return 0;
}

static int check_namespace(struct preflight *p, struct mp ns, const void *arg, struct error *err)
{
    (void)arg;
    struct pod_policy policy;
    struct str name = mp_str(mp_path(ns, "metadata.name"));
    pod_policy_read(mp_path(ns, "metadata.labels"), &policy, NULL);
    if (policy.enforce.level == POD_PRIVILEGED) return 0;
    mem_auto char *path = mem_printf("/api/v1/namespaces/%.*s/pods", (int)name.n, name.p);
    return each_item(p, path, check_pod, &policy.enforce, err);
}

static int check_api_service(struct preflight *p, struct mp object, const void *arg,
                             struct error *err)
{
    (void)arg;
    if (!api_service_is_remote(mp_get(object, "spec"))) return 0;
    return check_server(p, "apiservices", object, mp_path(object, "spec.service"),
                        "requests for its group and version go to its server", err);
}

static int check_webhooks(struct preflight *p, struct mp configuration, const void *arg,
                          struct error *err)
{
    struct str of = mp_str(mp_path(configuration, "metadata.name"));
    int rc = 0;
    for (struct mp_iter it = mp_items(mp_get(configuration, "webhooks"));
         !rc && mp_iter_next(&it);) {
        struct mp service = mp_path(it.value, "clientConfig.service");
        struct str name = mp_str(mp_get(it.value, "name"));
        bool found = true;
        p->webhooks++;
        if (service.type == MP_MAP && mp_is(mp_get(it.value, "failurePolicy"), "Fail"))
            rc = find_endpoints(p, service, &found, err);
        if (rc || found) continue;
        print_line(stdout, "%s %.*s: webhook %.*s fails, since its Service has no ready pod",
                   (const char *)arg, STR_ARGS(of), STR_ARGS(name));
        p->dead++;
    }
    return rc;
}

static int check_admission(struct preflight *p, struct error *err)
{
    static const char *const kinds[] = {"mutatingwebhookconfigurations",
                                        "validatingwebhookconfigurations"};
    int rc = 0;
    for (int i = 0; i < 2 && !rc; i++) {
        mem_auto char *path = mem_printf("/apis/admissionregistration.k8s.io/v1/%s", kinds[i]);
        rc = each_item(p, path, check_webhooks, kinds[i], err);
    }
    return rc;
}

static int print_policy(struct preflight *p, struct mp binding, const void *kind, struct error *err)
{
    struct str name = mp_str(mp_path(binding, "metadata.name"));
    struct str policy = mp_str(mp_path(binding, "spec.policyName"));
    (void)p, (void)err;
    print_line(stdout, "%s %.*s: the policy \"%.*s\" is evaluated", (const char *)kind,
               STR_ARGS(name), STR_ARGS(policy));
    return 0;
}

static int list_policies(struct preflight *p, struct error *err)
{
    static const char *const kinds[] = {"mutatingadmissionpolicybindings",
                                        "validatingadmissionpolicybindings"};
    int rc = 0;
    for (int i = 0; i < 2 && !rc; i++) {
        mem_auto char *path = mem_printf("/apis/admissionregistration.k8s.io/v1/%s", kinds[i]);
        rc = each_item(p, path, print_policy, kinds[i], err);
    }
    return rc;
}

static int cmd_preflight(int argc, char **argv)
{
    struct access_options access = {0};
    const struct option_row rows[] = {ACCESS_OPTIONS(access)};
    struct preflight p = {0};
    struct error err = {0};
    int rc = OPTIONS_PARSE("preflight", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    schema_init();
    rc = session_open(&access, "logship-preflight", &p.session, &err);
    if (!rc)
        rc = each_item(&p, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", check_kind,
                       NULL, &err);
    if (!rc) rc = each_item(&p, "/api/v1/namespaces", check_namespace, NULL, &err);
    if (!rc) rc = check_admission(&p, &err);
    if (!rc) rc = list_policies(&p, &err);
    if (!rc)
        rc = each_item(&p, "/apis/apiregistration.k8s.io/v1/apiservices", check_api_service, NULL,
                       &err);
    session_close(p.session);
    if (rc) return cli_fail("preflight", &err);
    printf("%llu of %llu objects of custom kinds break their definition\n", p.broken, p.objects);
    printf("%llu of %llu pods in namespaces with Pod Security break its level\n", p.insecure,
           p.pods);
    printf("%llu of %llu admission webhooks would refuse all that they are for\n", p.dead,
           p.webhooks);
    printf("%llu of %llu aggregated APIs and conversion webhooks have no server\n", p.missing,
           p.servers);
    return p.broken || p.bad_rules || p.insecure || p.dead || p.missing;
}

const struct verb verb_preflight = {
    .name = "preflight",
    .summary = "Check a running cluster before upgrading it to this version",
    .run = cmd_preflight};
