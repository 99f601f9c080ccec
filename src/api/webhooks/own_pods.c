/* Detects requests that concern a webhook's own pods. While a webhook that runs in the cluster is down, a failurePolicy
 * of Fail would keep its pods from being recreated, and so block everything else too. The same applies to the workloads
 * that create these pods, to their bindings, and to the endpoints of the webhook's Service. */
#include "api/webhooks/webhooks_internal.h"

#include "base/mem.h"
#include "kube/selector/selector.h"

struct own_pods {
    struct gate_query query;
    struct webhook *webhook;
    char *ns, *name;
    char *bound_pod; /* The pod's name, if the request is a binding. */
    struct object *service, *pod;
    void (*then)(struct webhook *h, bool own);
};

/* Runs on the core thread. */
static void on_core(struct gate_query *a, struct system *s)
{
    struct own_pods *p = container_of(a, struct own_pods, query);
    istr ns = istr_find(str_of(p->ns));
    if (!ns) return;
    p->service = object_ref(world_get(system_world(s), kind_service, ns, str_of(p->name)));
    if (p->bound_pod)
        p->pod = object_ref(world_get(system_world(s), kind_pod, ns, str_of(p->bound_pod)));
}

/* Returns the labels of the pod or pod template that the request concerns. */
static struct mp pod_labels(const struct own_pods *p)
{
    const struct subject *s = &p->webhook->of->subject;
    if (p->pod) return object_labels(p->pod);
    struct mp doc = mp_read_buf(s->now.len ? &s->now : &s->old);
    struct mp labels = mp_path(doc, "spec.template.metadata.labels");
    return labels.type == MP_END ? mp_path(doc, "metadata.labels") : labels;
}

static void on_home(struct gate_query *a, int status)
{
    struct own_pods *p = container_of(a, struct own_pods, query);
    struct selector *selector = NULL;
    bool own = !status && p->service &&
               !selector_from_map(doc_path(p->service->body, "spec.selector"), &selector, NULL) &&
               selector && selector_matches(selector, pod_labels(p));
    void (*then)(struct webhook *, bool) = p->then;
    struct webhook *h = p->webhook;
    selector_free(selector);
    object_unref(p->service);
    object_unref(p->pod);
    mem_free(p->bound_pod);
    mem_free(p->ns);
    mem_free(p->name);
    mem_free(p);
    then(h, own);
}

/* Returns whether the request can help to bring pods back. Deletions, evictions, connections and bindings that come
 * from an API client do not. */
static bool makes_pods(const struct subject *s)
{
    const struct kind *kind = s->review->kind;
    if (!s->review->is_own && (!s->now.len || s->own_kind)) return false;
    return kind == kind_pod || kind == kind_replicaset || kind == kind_rc ||
           kind == kind_deployment || kind == kind_statefulset || kind == kind_daemonset;
}

static bool writes_endpoints_of(const struct subject *s, struct str service)
{
    const struct review *r = s->review;
    if (!r->is_own) return false;
    if (r->kind == kind_endpoints) return str_is(service, r->name);
    struct mp labels = subject_labels(s, !s->now.len);
    return r->kind == kind_endpointslice &&
           str_eq(mp_str(mp_get(labels, "kubernetes.io/service-name")), service);
}

void own_pods_find(struct webhook *h, void (*then)(struct webhook *h, bool own))
{
    const struct review *r = h->of->r;
    const struct subject *s = &h->of->subject;
    struct mp service = mp_path(h->doc, "clientConfig.service");
    struct str ns = mp_str(mp_get(service, "namespace")), name = mp_str(mp_get(service, "name"));
    bool is_beside = ns.n && str_eq(ns, istr_str(r->ns));
    if (!is_beside || !makes_pods(s)) {
        then(h, is_beside && writes_endpoints_of(s, name));
        return;
    }
    struct own_pods *p = mem_new(struct own_pods);
    p->webhook = h;
    p->then = then;
    p->ns = mem_strndup(ns.p, ns.n);
    p->name = mem_strndup(name.p, name.n);
    if (r->kind == kind_pod && s->own_kind) p->bound_pod = mem_strdup(r->name);
    p->query = (struct gate_query){.home = h->of->w->options.home,
                                   .freshness = FRESH_ANY,
                                   .on_core = on_core,
                                   .done = on_home};
    gate_query(h->of->w->options.gate, &p->query);
}
