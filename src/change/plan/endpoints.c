/* Finds the Services that lose their endpoints, or get none. */
#include "change/plan/planner.h"

static int64_t endpoints_count_at(struct window *w, const struct timeline *service,
                                  uint64_t revision)
{
    const struct object *o =
        timeline_at(w, window_timeline(w, kind_endpoints, service->ns, service->name), revision);
    return o ? endpoints_count_ready(o->body) : 0;
}

static bool endpoints_is_exposed(struct window *w, struct timeline *workload)
{
    window_each(t, w, kind_service, workload->ns)
        if (service_selects(timeline_at(w, t, PAIR_AFTER),
                            timeline_template(w, workload, PAIR_AFTER)))
            return true;
    return false;
}

/* Deleting a Service does harm if its workloads stay, and one of them is left without any Service. */
static void endpoints_check_deleted(struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    struct symptom s = {SYMPTOM_ENDPOINTS, t, .text = "is deleted although it has endpoints",
                        .minor = true};
    window_each_server(server, w, t, PAIR_BEFORE) {
        if (!timeline_at(w, server->workload, PAIR_AFTER)) continue;
        timelines_add(&s.affected, server->workload);
        s.minor &= endpoints_is_exposed(w, server->workload);
    }
    struct str address = service_external_address(t->first);
    if (address.n) {
        s.message =
            str_of(window_printf(w, "its external address %.*s is lost", STR_ARGS(address)));
        s.minor = false;
    }
    if (s.affected.count) symptoms_add(all, &s);
}

/* Returns whether the Service selects the workload's pods only by labels that neither their template nor their
 * controller gives them, and would select the new ones too if those got the same labels. */
static bool endpoints_need_program(struct planner *p, const struct object *service,
                                   const struct object *old)
{
    struct world *w = p->changed->world;
    const struct object *now = world_find(w, object_key_of(old)), *pod = NULL;
    bool lacks_label = false;
    world_each(a, w, kind_pod, old->id->ns)
        if (!pod && pod_is_ready(a->object) && workloads_topmost(w, a->object) == now)
            pod = a->object;
    if (!pod) return false;
    mp_path_each(it, object_root(service), "spec.selector") {
        struct mp given = mp_get_str(object_labels(pod), it.key);
        if (given.type
                ? !mp_same(given, it.value)
                : mp_get_str(mp_path(object_pod_template(old), "metadata.labels"), it.key).type !=
                      MP_END)
            return false;
        lacks_label |= !given.type;
    }
    return lacks_label;
}

/* A program may label its own pods, as the elected primary of a database does. */
static bool endpoints_await_labels(struct planner *p, const struct timeline *t)
{
    struct world *w = p->unchanged->world;
    if (!mp_same(object_field(t->first, "spec.selector"),
                 object_field(t->present, "spec.selector")))
        return false;
    world_each(a, w, kind_pod, t->present->id->ns)
        if (pod_is_ready(a->object) && service_selects(t->first, object_root(a->object)))
            return kind_is_workload(workloads_topmost(w, a->object)->id->kind) &&
                   endpoints_need_program(p, t->present, workloads_topmost(w, a->object));
    return false;
}

/* Returns what is wrong with the endpoints of a Service that exists in the changed fork, or NULL. */
static const char *endpoints_fault(struct planner *p, struct window *w, struct timeline *t)
{
    const struct object *now = timeline_at(w, t, PAIR_AFTER);
    bool selects = object_field(now, "spec.selector").count;
    bool serves = endpoints_count_at(w, t, PAIR_AFTER);
    if (mp_is(object_field(now, "spec.type"), "ExternalName")) return NULL;
    if (!t->first) return selects && !serves ? "has no endpoints" : NULL;
    if (!endpoints_count_at(w, t, PAIR_BEFORE)) return NULL;
    if (selects || !object_field(t->first, "spec.selector").count)
        return serves ? NULL : "loses all of its endpoints";
    if (steps_change(p, "endpoints endpointslices", istr_get(t->ns))) return NULL;
    return "loses its selector, so its endpoints no longer follow its pods";
}

void endpoints_compare(struct planner *p, struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    if (!timeline_at(w, t, PAIR_AFTER)) {
        if (endpoints_count_at(w, t, PAIR_BEFORE)) endpoints_check_deleted(all, t);
        return;
    }
    struct symptom s = {SYMPTOM_ENDPOINTS, t, .text = endpoints_fault(p, w, t), .minor = !t->first};
    if (!s.text) return;
    if (t->first && endpoints_await_labels(p, t)) {
        s.text = "has no endpoints until a program labels the new pods";
        s.doubtful = true;
    }
    window_each_server(server, w, t, t->first ? PAIR_BEFORE : PAIR_AFTER)
        timelines_add(&s.affected, server->workload);
    symptoms_add(all, &s);
}
