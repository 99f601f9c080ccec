/* Checks that what an object refers to still exists and fits. Most of these failures appear in no status. */
#include "history/diagnosis/symptoms/symptom.h"
#include "kube/gateway/gateway.h"
#include "kube/references/references.h"
#include "proto/schema/kind_holds.h"

struct link_search {
    struct gateway_lookup lookup;
    struct symptoms *all;
    struct window *window;
    struct timeline *subject;
    uint64_t revision;
    bool reports;     /* The second pass reports what the first one has not found. */
    struct map found; /* The set of the faults so far. */
};

static void link_fails(struct link_search *s, struct symptom fault)
{
    char *key = window_printf(s->window, "%p%s%.*s", (void *)fault.named, fault.text,
                              STR_ARGS(fault.message));
    fault.subject = s->subject;
    if (!map_put(&s->found, key, strlen(key), s) && s->reports) symptoms_add(s->all, &fault);
}

static const struct object *link_target(const struct link_search *s, const struct kind *kind,
                                        struct str ns, struct str name)
{
    return timeline_at(s->window, window_timeline(s->window, kind, ns, name), s->revision);
}

/* Returns the object, or else reports that it is missing. */
static const struct object *link_require(struct link_search *s, struct timeline *t, bool minor)
{
    const struct object *o = t ? timeline_at(s->window, t, s->revision) : NULL;
    if (t && !o)
        link_fails(s, (struct symptom){SYMPTOM_REFERENCE, .text = "refers to the missing",
                                       .named = t, .minor = minor});
    return o;
}

/* Pods show themselves what they cannot start without. Of the rest, only routes and claims certainly stop working. */
static void link_see_reference(void *ctx, const struct named_reference *r)
{
    struct link_search *s = ctx;
    const struct kind *from = s->subject->kind, *to = kind_borrow(str_of(r->resource));
    const struct object *o = timeline_at(s->window, s->subject, s->revision);
    if (!to || mp_get(r->source, "namespace").type || mp_bool(mp_get(r->source, "optional"), false))
        return;
    if (str_is(r->name, "kube-root-ca.crt") ||
        (from == kind_pvc && object_field(o, "spec.volumeName").type))
        return;
    struct timeline *t = window_timeline(s->window, to, s->subject->ns, r->name);
    if (r->use == REFERENCE_BACKEND) {
        const struct object *endpoints = link_target(s, kind_endpoints, t->ns, t->name);
        if (endpoints && !endpoints_count_ready(endpoints->body) &&
            value_int(r->source, "weight", 1))
            link_fails(s, (struct symptom){SYMPTOM_ROUTE, .text = "finds no endpoints behind",
                                           .named = t, .minor = !s->subject->first});
        return;
    }
    bool is_needed = from == kind_ingress || from == kind_pvc ||
                     gateway_kind_of(from) == GATEWAY_GATEWAY || (to == kind_service && t->first);
    /* Some controllers serve a class that has no object, and some issue the certificate of an Ingress. */
    if (to == kind_ingressclass && !t->first && !s->subject->first) is_needed = false;
    mp_path_each(it, object_root(to == kind_secret ? o : NULL), "metadata.annotations")
        if (text_has(it.key, "cert-manager.io/|tls-acme")) is_needed = false;
    const struct object *target = link_require(s, t, !is_needed);
    struct str key = value_str(r->source, "key");
    if (target && key.n && mp_get_str(object_field(t->first, "data"), key).type &&
        !mp_get_str(object_field(target, "data"), key).type)
        link_fails(s, (struct symptom){SYMPTOM_CONFIG, .text = "needs a key that is gone from",
                                       .named = t, .message = key, .minor = true});
}

/* `reference` names a Service that the API server calls. */
static void link_check_server(struct link_search *s, struct mp reference, bool minor)
{
    if (reference.type != MP_MAP) return;
    struct timeline *t = window_timeline(s->window, kind_service, value_str(reference, "namespace"),
                                         value_str(reference, "name"));
    const struct object *service = link_require(s, t, minor),
                        *endpoints = link_target(s, kind_endpoints, t->ns, t->name);
    if (service && (!service_has_port(service, value_int(reference, "port", 443)) ||
                    (endpoints && !endpoints_count_ready(endpoints->body))))
        link_fails(s,
                   (struct symptom){SYMPTOM_REFERENCE, .text = "finds no endpoint at its port of",
                                    .named = t, .minor = minor});
}

static void link_check_autoscaler(struct link_search *s, struct mp spec)
{
    struct timeline *t = window_resolve(s->window, mp_get(spec, "scaleTargetRef"), s->subject->ns);
    const struct object *target = link_require(s, t, false);
    struct str version = value_str(spec, "scaleTargetRef.apiVersion");
    if (!t && !text_has(version, ".") &&
        !(str_starts(version, "apps/") &&
          kind_by_gvk(STR("apps/v1"), value_str(spec, "scaleTargetRef.kind"), NULL)))
        link_fails(s,
                   (struct symptom){SYMPTOM_REFERENCE, .text = "has a target of an unknown kind"});
    /* A LimitRange may supply the requests. */
    if (!target || !kind_is_workload(t->kind) || window_first(s->window, kind_limitrange, t->ns))
        return;
    struct mp pod = object_pod_template(target);
    mp_path_each(metric, spec, "metrics") {
        struct str resource = value_str(metric.value, "resource.name");
        if (!value_int(metric.value, "resource.target.averageUtilization", 0) ||
            mp_path(pod, "spec.resources").count)
            continue;
        mp_path_each(it, pod, "spec.containers")
            if (!mp_get_str(mp_path(it.value, "resources.requests"), resource).type &&
                !mp_get_str(mp_path(it.value, "resources.limits"), resource).type)
                link_fails(
                    s, (struct symptom){
                           SYMPTOM_REFERENCE, .named = t,
                           .text = window_printf(
                               s->window, "cannot scale without %.*s requests in each container of",
                               STR_ARGS(resource))});
    }
}

/* --- the Gateway API --- */

static struct mp link_labels(const struct gateway_lookup *f, struct str ns)
{
    return object_field(
        link_target((const struct link_search *)f, kind_namespace, ALL_NAMESPACES, ns),
        "metadata.labels");
}

static bool link_is_granted(const struct gateway_lookup *f, const struct gateway_reference *r)
{
    const struct link_search *s = (const struct link_search *)f;
    window_each(t, s->window, gateway_kind(GATEWAY_GRANT), r->ns)
        if (grant_allows(timeline_field(s->window, t, s->revision, "spec"), r)) return true;
    return false;
}

static enum gateway_service link_service(const struct gateway_lookup *f, struct str ns,
                                         struct str name, int64_t port)
{
    const struct object *o = link_target((const struct link_search *)f, kind_service, ns, name);
    return !o ? SERVICE_ABSENT : service_has_port(o, port) ? SERVICE_FOUND : SERVICE_WITHOUT_PORT;
}

static struct timeline *link_resolve(struct link_search *s, const struct kind *kind,
                                     const char *called, struct mp reference)
{
    struct str ns = value_str(reference, "namespace"), given = value_str(reference, "kind");
    return given.n && !str_is(given, called)
               ? NULL
               : window_timeline(s->window, kind, ns.n ? ns : s->subject->ns,
                                 value_str(reference, "name"));
}

static void link_route_fails(struct link_search *s, const char *text, struct timeline *t,
                             struct gateway_fault fault)
{
    if (!fault.reason) return;
    char *message = window_printf(s->window, "%s%s%.*s", fault.text, fault.subject.n ? " " : "",
                                  STR_ARGS(fault.subject));
    link_fails(
        s, (struct symptom){SYMPTOM_ROUTE, .text = text, .named = t, .message = str_of(message)});
}

static void link_check_gateway_api(struct link_search *s, struct mp spec)
{
    mp_path_each(listener, spec, "listeners")
        mp_path_each(it, listener.value, "tls.certificateRefs") {
            struct timeline *t = link_resolve(s, kind_secret, "Secret", it.value);
            link_require(s, t, t && !t->first);
        }
    mp_path_each(rule, spec, "rules")
        mp_path_each(it, rule.value, "backendRefs") {
            struct timeline *t = value_int(it.value, "weight", 1)
                                     ? link_resolve(s, kind_service, "Service", it.value)
                                     : NULL;
            if (t)
                link_route_fails(s, "cannot use its backend", t,
                                 backend_check(&s->lookup, s->subject->ns, it.value));
        }
    mp_path_each(it, spec, "parentRefs") {
        struct timeline *t = link_resolve(s, gateway_kind(GATEWAY_GATEWAY), "Gateway", it.value);
        struct gateway_listener listeners[GATEWAY_LISTENERS_MAX];
        struct gateway_fault fault;
        unsigned count = 0;
        mp_path_each(l, object_root(link_require(s, t, false)), "spec.listeners")
            if (count < COUNT_OF(listeners))
                listeners[count++] = (struct gateway_listener){
                    value_str(l.value, "name"), value_str(l.value, "hostname"),
                    (uint16_t)value_int(l.value, "port", 0), .takes_routes = true, .spec = l.value};
        if (t && count &&
            !gateway_attach(&s->lookup, t->ns, listeners, count, s->subject->ns, spec, it.value,
                            &fault))
            link_route_fails(s, "is not attached to", t, fault);
    }
}

static void link_check_all(struct link_search *s)
{
    const struct kind *kind = s->subject->kind;
    struct mp body = object_root(timeline_at(s->window, s->subject, s->revision)),
              spec = mp_get(body, "spec");
    references_each(kind->key, body, link_see_reference, s);
    if (gateway_kind_of(kind) != GATEWAY_KINDS) link_check_gateway_api(s, spec);
    if (kind->custom) return;
    if (mp_get(spec, "scaleTargetRef").type) link_check_autoscaler(s, spec);
    link_check_server(
        s, mp_path(spec, kind == kind_crd ? "conversion.webhook.clientConfig.service" : "service"),
        false);
    mp_path_each(it, body, "webhooks")
        link_check_server(s, mp_path(it.value, "clientConfig.service"),
                          mp_is(mp_get(it.value, "failurePolicy"), "Ignore"));
}

void compare_links(struct symptoms *all, struct timeline *t)
{
    struct link_search s = {
        {.labels = link_labels, .granted = link_is_granted, .service = link_service},
        all,
        all->window,
        t,
        .revision = PAIR_BEFORE};
    link_check_all(&s);
    s.revision = PAIR_AFTER;
    s.reports = true;
    link_check_all(&s);
    map_free(&s.found);
}
