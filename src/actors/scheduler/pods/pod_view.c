#include "actors/scheduler/pods/pod_view.h"

#include "actors/scheduler/pods/volumes.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "proto/object/pod.h"
#include "proto/object/pod_resize.h"

struct doc_view {
    /* The next view of the same body, for another namespace or other requests. */
    struct doc_view *next;
    bool is_resizing; /* The requests differ from those in the body. */
    struct pod_view pod;
};

static void pod_view_free(struct doc_view *view)
{
    while (view) {
        struct doc_view *next = view->next;
        host_ports_free(&view->pod.ports);
        pod_rules_unref(view->pod.rules);
        mem_free(view);
        view = next;
    }
}

static struct mp filled_or_nothing(struct mp v)
{
    return (v.type == MP_MAP || v.type == MP_ARRAY) && v.count ? v : (struct mp){0};
}

static uint64_t owner_id(struct mp metadata)
{
    for (struct mp_iter it = mp_items(mp_get(metadata, "ownerReferences")); mp_iter_next(&it);) {
        if (!mp_bool(mp_get(it.value, "controller"), false)) continue;
        struct str uid = mp_str(mp_get(it.value, "uid"));
        uint64_t owner = digest_of(uid.p, uid.n).lane[0];
        return owner ? owner : 1;
    }
    return 0;
}

static int32_t priority_of(struct mp spec)
{
    int64_t priority = mp_i64(mp_get(spec, "priority"), 0);
    return priority > INT32_MAX ? INT32_MAX : priority < INT32_MIN ? INT32_MIN : (int32_t)priority;
}

/* digest_of_strings prefixes each part with its length, so that different pods never produce the same bytes. */
enum { PARTS_MAX = 8 };
static struct digest digest_of_strings(const struct str *part, unsigned count)
{
    struct digest_part parts[2 * PARTS_MAX];
    for (unsigned i = 0; i < count; i++) {
        parts[2 * i] = (struct digest_part){&part[i].n, sizeof part[i].n};
        parts[2 * i + 1] = (struct digest_part){part[i].p, part[i].n};
    }
    return digest_of_parts(parts, 2 * count);
}

static struct digest shape_of(const struct pod_view *p)
{
    const struct str part[] = {{(const char *)&p->requests, sizeof p->requests},
                               p->unplaced,
                               p->selector.raw,
                               p->affinity.raw,
                               p->tolerations.raw,
                               {(const char *)p->ports.at, p->ports.count * sizeof *p->ports.at}};
    return digest_of_strings(part, COUNT_OF(part));
}

/* Every pod's rule group depends on its namespace and labels. If the pod has rules, the digest also covers everything
 * that affects them. */
static struct digest rule_group_of(const struct pod_view *p, struct mp spec)
{
    const struct str part[] = {{(const char *)&p->ns, sizeof p->ns},
                               p->labels.raw,
                               mp_get(spec, "affinity").raw,
                               mp_get(spec, "topologySpreadConstraints").raw,
                               p->selector.raw,
                               p->tolerations.raw};
    return digest_of_strings(part, p->rules ? COUNT_OF(part) : 2);
}

static struct pod_view *pod_view_read(struct resource_names *names, istr ns, struct doc *body)
{
    struct doc_view *view = mem_new(struct doc_view);
    struct pod_view *p = &view->pod;
    struct mp spec = doc_path(body, "spec");
    p->ns = ns;
    p->labels = filled_or_nothing(doc_path(body, "metadata.labels"));
    p->rules = pod_rules_read(ns, p->labels, spec);
    p->unplaced = resource_row_of_pod(names, spec, &p->requests);
    p->selector = filled_or_nothing(mp_get(spec, "nodeSelector"));
    p->affinity = filled_or_nothing(mp_path(spec, "affinity.nodeAffinity"));
    p->tolerations = filled_or_nothing(mp_get(spec, "tolerations"));
    struct str only = affinity_only_node(p->affinity);
    p->only_node = only.n ? istr_get(only) : NULL;
    host_ports_of_pod(spec, &p->ports);
    p->owner = owner_id(doc_path(body, "metadata"));
    p->priority = priority_of(spec);
    struct str scheduler = mp_str(mp_get(spec, "schedulerName"));
    p->ours = !scheduler.n || str_is(scheduler, "default-scheduler");
    p->gated = pod_is_gated(spec);
    p->preempts = !mp_is(mp_get(spec, "preemptionPolicy"), "Never");
    p->claims = volumes_claimed(spec);
    p->spreads = mp_get(spec, "topologySpreadConstraints").count > 0;
    p->shape = shape_of(p);
    p->rule_group = rule_group_of(p, spec);
    view->next = body->view;
    body->view = view;
    body->view_free = pod_view_free;
    return p;
}

const struct pod_view *pod_view(struct resource_names *names, istr ns, struct doc *body)
{
    for (struct doc_view *view = body->view; view; view = view->next)
        if (view->pod.ns == ns && !view->is_resizing) return &view->pod;
    return pod_view_read(names, ns, body);
}

const struct pod_view *pod_view_on_node(struct resource_names *names, const struct object *pod)
{
    istr ns = pod->id->ns;
    const struct pod_view *desired = pod_view(names, ns, pod->body);
    if (!resize_may_have_occurred(pod)) return desired;
    struct resource_row requests;
    struct doc *held = resize_held_body(pod, pod->body);
    (void)resource_row_of_pod(names, doc_path(held, "spec"), &requests);
    doc_unref(held);
    for (struct doc_view *view = pod->body->view; view; view = view->next)
        if (view->pod.ns == ns && memcmp(&view->pod.requests, &requests, sizeof requests) == 0)
            return &view->pod;
    struct pod_view *resizing = pod_view_read(names, ns, pod->body);
    container_of(resizing, struct doc_view, pod)->is_resizing = true;
    resizing->requests = requests;
    resizing->shape = shape_of(resizing);
    return resizing;
}
