/* Checks that a DaemonSet keeps its nodes. One that loses them looks healthy, because it then wants fewer pods. */
#include "history/diagnosis/symptoms/finders.h"

static bool daemon_fits(struct window *w, struct timeline *t, struct timeline *node,
                        uint64_t revision)
{
    return pod_fits_node(timeline_template(w, t, revision), timeline_at(w, node, revision), false);
}

/* The symptom is minor while the DaemonSet has other nodes, because nothing may need it on those that it left. */
static bool check_daemon(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                         struct symptom *out)
{
    struct window *w = all->window;
    out->affected.count = 0;
    out->minor = false;
    if (!timeline_at(w, t, before) || !timeline_at(w, t, after)) return false;
    for (struct timeline *p = t->first_pod; p; p = p->next_pod) {
        const struct object *pod = unless_deleted(timeline_at(w, p, before));
        struct timeline *node = pod ? pod_node(w, pod) : NULL;
        if (!node || !timeline_at(w, node, after) || !daemon_fits(w, t, node, before)) continue;
        if (daemon_fits(w, t, node, after))
            out->minor = true;
        else
            timelines_add(&out->affected, node);
    }
    if (!out->affected.count) return false;
    out->minor |= object_wanted_pods(timeline_at(w, t, w->end.revision)) > 0;
    out->reason = SYMPTOM_PLACEMENT;
    out->named = out->affected.items[0];
    out->text =
        out->affected.count > 1 ? "no longer runs on several nodes, such as" : "no longer runs on";
    out->evidence = "the node met the requirements of the DaemonSet until this change";
    return true;
}

void find_displaced_daemons(struct symptoms *all, struct timeline *t)
{
    if (t->kind != kind_daemonset) return;
    bool lost_pods = false;
    window_index_namespace(all->window, t->ns);
    for (const struct timeline *pod = t->first_pod; pod; pod = pod->next_pod)
        lost_pods |= !unless_deleted(pod->present);
    if (lost_pods) check_changes(all, t, "nodes daemonsets", check_daemon);
}
