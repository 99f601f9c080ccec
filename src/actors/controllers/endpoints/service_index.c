/* Tracks which pods each Service selects. The index is updated with every change of a pod or Service. */
#include "actors/controllers/common/pods.h"
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/pod.h"

void service_enqueue(struct service *s, uint64_t revision)
{
    struct endpoints_controller *c = s->controller;
    for (unsigned i = 0; i < 2; i++)
        if (!s->since_ms[i]) s->since_ms[i] = c->change_ms;
    work_queue_add(&c->reconciler.queue, kind_service, s->ns, object_name(s->object), revision);
}

struct str service_changed_at(struct service *s, unsigned of, char out[TIME_TEXT])
{
    int64_t since_ms = s->since_ms[of];
    s->since_ms[of] = 0;
    if (!since_ms) return (struct str){0};
    time_format_ms(since_ms, out);
    return str_of(out);
}

/* Returns whether the pod can be an endpoint, which requires that it is on a node, has not finished, and has an IP
 * address. */
static bool pod_serves(const struct object *pod)
{
    return pod && pod->node && !pod_is_finished(pod) && mp_str(status_path(pod->status, "podIP")).n;
}

/* Returns whether two versions of a pod agree in the state that Endpoints and EndpointSlices show. */
static bool is_same_endpoint(const struct object *a, const struct object *b)
{
    return !a->deleted_s == !b->deleted_s &&
           str_eq(mp_str(status_path(a->status, "podIP")),
                  mp_str(status_path(b->status, "podIP"))) &&
           str_eq(mp_str(mp_get(status_condition(a->status, "Ready"), "status")),
                  mp_str(mp_get(status_condition(b->status, "Ready"), "status")));
}

static void service_pod_changed(struct service *s, const struct object *before,
                                struct object *after, uint64_t revision)
{
    const struct object *any = after ? after : before;
    bool is = after && selector_matches(s->selector, object_labels(after));
    if (is) {
        bool was = map_put(&s->pods, &any->id->uid, sizeof any->id->uid, after) != NULL;
        if (!was || !before || !is_same_endpoint(before, after)) service_enqueue(s, revision);
    } else if (map_del(&s->pods, &any->id->uid, sizeof any->id->uid)) {
        service_enqueue(s, revision);
    }
}

struct pod_change {
    const struct object *before;
    struct object *after;
    uint64_t revision;
};

static void on_match(void *ctx, struct selector_index_entry *entry)
{
    const struct pod_change *c = ctx;
    struct object *serving = pod_serves(c->after) ? c->after : NULL;
    if (serving || pod_serves(c->before))
        service_pod_changed(container_of(entry, struct service, entry), c->before, serving,
                            c->revision);
}

void services_pod_changed(struct endpoints_controller *c, const struct object *before,
                          struct object *after, uint64_t revision)
{
    struct pod_change change = {before, after, revision};
    pod_finder_changed(&c->finder, before, after);
    selector_index_each_changed(&c->index, before, after, on_match, &change);
}

static struct service *service_make(struct endpoints_controller *c, const struct object *service)
{
    struct service *s = mem_new(struct service);
    s->controller = c;
    s->ns = service->id->ns;
    return s;
}

static void service_read_selector(struct service *s)
{
    struct endpoints_controller *c = s->controller;
    struct mp selector = doc_path(s->object->body, "spec.selector");
    selector_index_remove(&c->index, &s->entry);
    selector_free(s->selector);
    s->selector = NULL;
    map_free(&s->pods);
    if (service_is_external(s->object) || selector_from_map(selector, &s->selector, NULL))
        s->selector = NULL;
    selector_index_put(&c->index, s->ns, s->selector, &s->entry);
}

static void on_pod_found(void *ctx, struct object *pod)
{
    struct service *s = ctx;
    if (pod_serves(pod) && selector_matches(s->selector, object_labels(pod)))
        map_put(&s->pods, &pod->id->uid, sizeof pod->id->uid, pod);
}

static void service_find_pods(struct service *s)
{
    if (s->selector) pod_finder_each(&s->controller->finder, s->ns, s->selector, on_pod_found, s);
}

bool service_is_headless(const struct object *service)
{
    struct str address = mp_str(doc_path(service->body, "spec.clusterIP"));
    /* An ExternalName Service has no cluster IP. */
    return !address.n || str_is(address, "None");
}

bool service_is_external(const struct object *service)
{
    return mp_is(doc_path(service->body, "spec.type"), "ExternalName");
}

/* The controller manages only Services with a selector. Users write the Endpoints of the others. */
static bool service_has_selector(const struct object *service)
{
    struct mp selector = service ? doc_path(service->body, "spec.selector") : (struct mp){0};
    return selector.type == MP_MAP && selector.count;
}

static void service_remove(struct service *s)
{
    selector_index_remove(&s->controller->index, &s->entry);
    selector_free(s->selector);
    map_free(&s->pods);
    map_free(&s->slices);
    mem_free(s);
}

static struct service *service_add(struct endpoints_controller *c, struct object *service)
{
    struct service *s = service_make(c, service);
    s->object = service;
    map_put(&c->services, &service->id->uid, sizeof service->id->uid, s);
    service_read_selector(s);
    return s;
}

void services_service_changed(struct endpoints_controller *c, const struct object *before,
                              struct object *after, uint64_t revision)
{
    const struct object *any = after ? after : before;
    struct service *s = map_get(&c->services, &any->id->uid, sizeof any->id->uid);
    if (service_has_selector(after)) {
        bool added = !s, changed = before && after->body != before->body;
        if (added) s = service_add(c, after);
        s->object = after;
        map_put(&c->services, &after->id->uid, sizeof after->id->uid, s);
        if (!added && changed) service_read_selector(s);
        if (added || changed) service_find_pods(s);
        /* The Service may still own slices from an earlier time when it had a selector. */
        if (added && before) service_slices_index(c, s->ns);
        service_enqueue(s, revision);
    } else if (s) {
        map_del(&c->services, &any->id->uid, sizeof any->id->uid);
        service_remove(s);
    }
}

void services_clear(struct endpoints_controller *c)
{
    struct service *s;
    for (size_t i = 0; (s = map_next(&c->services, &i));) service_remove(s);
    map_free(&c->services);
    pod_finder_clear(&c->finder);
}

void services_restore(struct endpoints_controller *c)
{
    services_clear(c);
    pod_finder_init(&c->finder, c->reconciler.world, &c->reconciler.subscriber);
    for (struct actor *a = world_first(c->reconciler.world, kind_service, NULL); a;
         a = world_next(a, NULL))
        if (service_has_selector(a->object)) service_add(c, a->object);
    service_slices_index(c, NULL);
}
