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
    window_each_server(server, w, t, t->first ? PAIR_BEFORE : PAIR_AFTER)
        timelines_add(&s.affected, server->workload);
    symptoms_add(all, &s);
}
