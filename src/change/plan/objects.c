/* Compares the Services, routes, connections, permissions and references of the two forks, with the checks that the
 * diagnosis applies to a change in the past. */
#include "change/plan/planner.h"

#define ROLE_RESOURCES                                                                             \
    "roles rolebindings clusterroles clusterrolebindings serviceaccounts namespaces"

static struct object_key timeline_key(const struct timeline *t)
{
    return t ? (struct object_key){t->kind, t->ns.n ? istr_get(t->ns) : NULL, t->name}
             : (struct object_key){0};
}

static struct object *objects_version(struct simulation *fork, struct object_key k)
{
    return (struct object *)unless_deleted(world_find(fork->world, k));
}

/* A workload gets only one of its real pods, for its address. */
static void objects_fill(struct planner *p, struct window *w)
{
    struct world *const worlds[] = {p->changed->world, p->unchanged->world};
    for (int i = 0; i < 2; i++)
        world_each_kind(kind, worlds[i]) {
            if (kind == kind_event || kind == kind_endpointslice || kind == kind_node) continue;
            world_each(a, worlds[i], kind, NULL) {
                struct object_key k = object_key_of(a->object);
                if (a->object->deleted_s || (i && objects_version(p->changed, k)) ||
                    (kind == kind_pod && pod_is_finished(a->object)))
                    continue;
                if (kind_has_pods(kind) && workloads_topmost(worlds[i], a->object) != a->object)
                    continue;
                struct timeline *t = window_put_pair(w, objects_version(p->unchanged, k),
                                                     objects_version(p->changed, k));
                t->workload = t;
            }
        }
    world_each(a, p->snapshot, kind_configmap, NULL) window_put_pair(w, a->object, a->object);
    if (!window_first(w, kind_networkpolicy, ALL_NAMESPACES)) return;
    const struct object *last = NULL;
    world_each(a, p->snapshot, kind_pod, NULL) {
        const struct object *top =
            pod_is_ready(a->object) ? workloads_topmost(p->snapshot, a->object) : last;
        if (top != last)
            window_put_pair(w, a->object, a->object)->workload =
                window_timeline(w, top->id->kind, istr_str(a->ns), object_name(top));
        last = top;
    }
}

static void objects_report(struct planner *p, struct symptoms *all)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct symptom *s = all->items[i];
        struct consequence c = {s->reason,  timeline_key(s->subject),
                                s->text,    timeline_key(s->named),
                                s->message, .is_warning = s->minor};
        if (s->named && !s->named->present) {
            if (!snapshot_knows(p, c.named)) continue;
            c.is_warning |= unchecked_may_supply(p, c.named.ns, c.named.name);
        }
        for (unsigned k = 0; k < s->affected.count; k++)
            consequence_affect(&c, timeline_key(s->affected.items[k]));
        report_add(p, &c);
    }
    all->count = 0;
}

static int64_t objects_count_endpoints(struct window *w, const struct timeline *service,
                                       uint64_t revision)
{
    const struct object *o =
        timeline_at(w, window_timeline(w, kind_endpoints, service->ns, service->name), revision);
    return o ? endpoints_count_ready(o->body) : 0;
}

static bool objects_is_exposed(struct window *w, struct timeline *workload)
{
    window_each(t, w, kind_service, workload->ns)
        if (service_selects(timeline_at(w, t, PAIR_AFTER),
                            timeline_template(w, workload, PAIR_AFTER)))
            return true;
    return false;
}

static void objects_compare_endpoints(struct planner *p, struct symptoms *all, struct timeline *t)
{
    struct window *w = all->window;
    const struct object *now = timeline_at(w, t, PAIR_AFTER);
    struct symptom s = {SYMPTOM_ENDPOINTS, t, .text = "loses all of its endpoints"};
    bool selects = object_field(now, "spec.selector").count,
         loses_selector = !selects && object_field(t->first, "spec.selector").count;
    if (!loses_selector && objects_count_endpoints(w, t, PAIR_AFTER)) return;
    if (t->first ? !objects_count_endpoints(w, t, PAIR_BEFORE) : !selects) return;
    if (mp_is(object_field(now, "spec.type"), "ExternalName") ||
        (now && loses_selector && steps_change(p, "endpoints endpointslices", istr_get(t->ns))))
        return;
    s.minor = !now || !t->first;
    if (s.minor)
        s.text = now ? "has no endpoints" : "is deleted although it has endpoints";
    else if (loses_selector)
        s.text = "loses its selector, so its endpoints no longer follow its pods";
    window_each_server(server, w, t, PAIR_BEFORE) {
        struct timeline *workload = server->workload;
        if (!now && !timeline_at(w, workload, PAIR_AFTER)) continue;
        timelines_add(&s.affected, workload);
        if (!now && !objects_is_exposed(w, workload)) s.minor = false;
    }
    if (now || s.affected.count) symptoms_add(all, &s);
}

/* Permissions are compared in the workload's namespace, for the cluster, and wherever a binding names its account. */
static void objects_compare_permissions(struct planner *p, struct symptoms *all, struct timeline *t,
                                        const struct buf *foreign)
{
    compare_permissions(all, t, t->ns);
    if (!all->count) compare_permissions(all, t, ALL_NAMESPACES);
    for (size_t i = 0; !all->count && i < foreign->len / sizeof(void *); i++) {
        const struct timeline *binding = ((struct timeline **)foreign->data)[i];
        struct str subjects = object_field(binding->first, "subjects").raw;
        if (memmem(subjects.p, subjects.n, t->ns.p, t->ns.n))
            compare_permissions(all, t, binding->ns);
    }
    objects_report(p, all);
}

/* Lists the RoleBindings that have a subject from outside their namespace. */
static void objects_list_foreign_bindings(struct window *w, struct buf *out)
{
    window_each(t, w, kind_binding, ALL_NAMESPACES) {
        bool is_foreign = false;
        mp_path_each(it, object_root(t->first), "subjects")
            is_foreign |= !str_eq(value_str(it.value, "namespace"), t->ns) &&
                          text_has(it.value.raw, "ServiceAccount|system:serviceaccount");
        if (is_foreign &&
            timeline_at(w, window_timeline(w, kind_namespace, ALL_NAMESPACES, t->ns), PAIR_AFTER))
            buf_append(out, &t, sizeof(void *));
    }
}

int objects_compare(struct planner *p)
{
    struct window w;
    struct symptoms all = {.window = &w};
    buf_auto struct buf foreign = BUF_INIT;
    bool changes_policies = steps_change(p, "networkpolicies namespaces", NULL),
         changes_roles =
             steps_change(p, ROLE_RESOURCES, NULL) || text_has(buf_str(&p->deleted.items), "rbac.");
    bool changes_network =
        changes_policies || steps_change(p, "services", NULL) ||
        text_has(buf_str(&p->deleted.items), "services") ||
        (world_count(p->changed->world, kind_networkpolicy) &&
         steps_change(p, "deployments statefulsets daemonsets pods configmaps", NULL));
    /* A client in any namespace may have the name of a Service in a ConfigMap. */
    if (changes_network) snapshot_want(p, plan_type(p, "configmaps"), NULL, STR(""), NULL);
    int rc = snapshot_fetch(p);
    if (rc) return rc;
    window_open_pair(&w);
    objects_fill(p, &w);
    objects_list_foreign_bindings(&w, &foreign);
    window_each(t, &w, kind_service, ALL_NAMESPACES)
        if (t->count) objects_compare_endpoints(p, &all, t);
    objects_report(p, &all);
    /* Once the report is full of harm, the remaining checks could not change its verdict. */
    for (struct timeline *t = w.all; t && !p->omitted_harm && !simulation_is_late(p->changed);
         t = t->next) {
        if (t->workload != t) continue;
        const struct object *now = timeline_at(&w, t, PAIR_AFTER);
        bool is_changed = steps_find_effective(p, timeline_key(t)),
             is_workload = kind_has_pods(t->kind);
        if (t->kind == kind_service) {
            window_each_server(s, &w, t, PAIR_AFTER)
                is_changed |= steps_find_effective(p, timeline_key(s->workload)) != NULL;
            if (now && (is_changed ||
                        (changes_policies && (steps_change(p, "networkpolicies", istr_get(t->ns)) ||
                                              steps_change(p, "namespaces", NULL)))))
                compare_clients(&all, t);
        }
        if (is_changed || t->kind == kind_ingress) compare_routes(&all, t);
        bool has_ended =
            t->kind == kind_job && t->first && status_path(t->first->status, "conditions").count;
        if (now && !has_ended &&
            (!is_workload || is_changed || p->deleted.count || !object_wanted_pods(now)))
            compare_links(&all, t);
        bool runs = is_workload && !has_ended && object_wanted_pods(now);
        if (runs && (is_changed || changes_network)) compare_connections(&all, t);
        objects_report(p, &all);
        if (runs && (is_changed || changes_roles))
            objects_compare_permissions(p, &all, t, &foreign);
    }
    symptoms_free(&all);
    window_free(&w);
    return 0;
}
