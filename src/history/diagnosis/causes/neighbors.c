/* Follows failing pods to their node, and to the pods with which they share it or a volume. */
#include "history/diagnosis/causes/analysis.h"

void follow_agent(struct analysis *a, struct timeline *agent, uint64_t since, fact_set facts)
{
    const struct symptom *s = a->symptom;
    symptoms_examine(a->all, agent->ns);
    analysis_each_symptom(other, a) {
        if (other->subject != agent || other->from.revision <= since ||
            !analysis_coincides(a, other, s->from))
            continue;
        bool is_down = reason_has(other->reason, TRAIT_STOPPED);
        for (const struct symptom *o = other; o && symptom_is_of_pods(other); o = o->others)
            is_down |= o->trigger ? timelines_have(&o->affected, pod_node(a->window, s->pod))
                                  : !o->pod || !o->pod->node || o->pod->node == s->pod->node;
        if (is_down)
            analysis_inherit(a, other,
                             link_via(a, facts,
                                      "%s has stopped working on the node of the failing pods",
                                      agent));
    }
}

static bool directory_contains(struct str outer, struct str inner)
{
    return outer.n > 1 && inner.n >= outer.n && memcmp(outer.p, inner.p, outer.n) == 0 &&
           (inner.n == outer.n || inner.p[outer.n] == '/' || str_ends(outer, "/"));
}

bool pods_share_volume(const struct object *one, const struct object *other)
{
    mp_path_each(a, object_root(one), "spec.volumes")
        mp_path_each(b, object_root(other), "spec.volumes") {
            struct str x = value_str(a.value, "hostPath.path"),
                       y = value_str(b.value, "hostPath.path");
            struct str claim = value_str(a.value, "persistentVolumeClaim.claimName");
            if (one->node == other->node && (directory_contains(x, y) || directory_contains(y, x)))
                return true;
            if (claim.n && one->id->ns == other->id->ns &&
                str_eq(claim, value_str(b.value, "persistentVolumeClaim.claimName")))
                return true;
        }
    return false;
}

/* Returns whether a pod with this spec uses the files, the network or the address of its node. */
static bool uses_node(struct mp spec)
{
    return mp_has_member(mp_get(spec, "volumes"), "hostPath", NULL) ||
           mp_bool(mp_get(spec, "hostNetwork"), false) ||
           mp_has_member(spec, "fieldPath", "status.hostIP|status.hostIPs");
}

/* Returns whether a pod with this spec knows a way to the ports of its node. A name server is often a cache there. */
static bool may_call_node(struct mp spec)
{
    return mp_bool(mp_get(spec, "hostNetwork"), false) ||
           mp_path(spec, "dnsConfig.nameservers").count ||
           mp_has_member(spec, "fieldPath", "status.hostIP|status.hostIPs|spec.nodeName");
}

static bool serves_on_node(const struct object *pod)
{
    pod_each_port(it, object_root(pod))
        if (value_int(it.value, "hostPort", 0) > 0) return true;
    return mp_bool(object_field(pod, "spec.hostNetwork"), false);
}

static bool is_privileged(const struct object *pod)
{
    pod_each_container(it, object_field(pod, "spec"))
        if (mp_bool(mp_path(it.value, "securityContext.privileged"), false)) return true;
    return false;
}

/* A pod's own limit has no competitors. */
static bool has_hit_memory_limit(const struct analysis *a)
{
    const struct symptom *s = a->symptom;
    if (a->verdict.failure != FAILURE_MEMORY) return false;
    pod_each_container(it, object_field(s->pod, "spec"))
        if (value_str(it.value, "resources.limits.memory").n) return true;
    return object_field(s->pod, "spec.resources.limits.memory").type == MP_STR;
}

/* Returns how another pod is tied to the failing one. Its text is a format for the name of that pod's workload. */
static struct suspect tie_to(const struct analysis *a, const struct object *other)
{
    static const char competes[] =
        "%s competes with the failing pods for the resources of their node";
    const struct symptom *s = a->symptom;

    if (pods_share_volume(s->pod, other))
        return LINK(FACT_SERVER, "%s shares a volume with the failing pods");
    if (other->node != s->pod->node) return LINK(0, NULL);
    if (serves_on_node(other) && may_call_node(object_field(s->pod, "spec")))
        return LINK(FACT_SERVER,
                    "%s serves a port on the node, whose address the failing pods use");
    if (is_privileged(other))
        return LINK(FACT_RELATED, "%s has privileged access to the node of the failing pods");
    if (text_has_phrase(s->message, "low on resource|pressure"))
        return LINK(FACT_RELATED | FACT_FITS, competes);
    bool is_short =
        a->verdict.failure & (FAILURE_DISK | FAILURE_MEMORY) && !has_hit_memory_limit(a);
    return LINK(is_short ? FACT_RELATED : 0, competes);
}

/* The context is the node on which the pods fail. */
static fact_set examine_move(const struct comparison *c, const struct changed_field *f)
{
    struct mp pod = timeline_template(c->analysis->window, c->analysis->symptom->subject, c->bad);
    bool accepts = pod_fits_node(pod, f->change->after, true);
    return accepts != pod_fits_node(pod, f->change->before, true) &&
                   accepts == (f->change->of == c->ctx)
               ? FACT_DIFFERS
               : 0;
}

static void compare_nodes(struct analysis *a, struct pod_run good, fact_set sudden)
{
    const struct object *failing = a->symptom->pod;
    if (!good.pod || !good.pod->node || good.pod->node == failing->node) return;
    struct timeline *node = pod_node(a->window, failing);
    struct comparison c = {
        a, LINK(FACT_RELATED | sudden, "it moved the pods to the node on which they fail"),
        good.started, failing->revision, node};
    compare_versions(&c, pod_node(a->window, good.pod), examine_move);
    compare_versions(&c, node, examine_move);
}

/* The pods of a node are in any namespace, and reading them all is only worthwhile for a failure that lasts. */
static bool is_worth_all_namespaces(const struct analysis *a, fact_set sudden)
{
    const struct symptom *s = a->symptom;
    if (uses_node(object_field(s->pod, "spec"))) return true;
    if (!sudden) return false;
    return !s->to.revision || s->times > 1 || symptom_ms(a->window, s) > STARTING_MS ||
           a->verdict.failure;
}

/* Returns the last version of a pod, or NULL if it was gone before this revision. */
static const struct object *last_version(struct window *w, struct timeline *t, uint64_t since)
{
    if (t->present) return t->present;
    if (!t->events.count || t->events.items[t->events.count - 1].revision < since) return NULL;
    for (size_t i = timeline_fold(w, t); i--;)
        if (t->changes[i].before) return t->changes[i].before;
    return NULL;
}

/* Many pods know the address of their node without needing any agent there. */
static fact_set agent_facts(const struct analysis *a, fact_set sudden)
{
    bool fits =
        !a->errors.n || a->verdict.failure & (FAILURES_REMOTE | FAILURE_FILE | FAILURE_DISK);
    return sudden && fits ? FACT_NEEDED : FACT_SERVER | sudden;
}

void follow_node(struct analysis *a, struct pod_run good, uint64_t since)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    struct timelines followed = {{s->subject}, 1};
    fact_set sudden = if_unchanged(a);
    if (!s->pod->node || s->reason == SYMPTOM_OVER_LIMIT) return;
    compare_nodes(a, good, sudden);
    bool is_complete = a->verdict.checked[CHECK_NODE] = is_worth_all_namespaces(a, sudden);
    if (is_complete) window_load(w, ALL_NAMESPACES);
    struct str ns = is_complete ? ALL_NAMESPACES : s->subject->ns;
    window_each(t, w, kind_pod, ns) {
        const struct object *pod = last_version(w, t, since);
        struct suspect tie = pod ? tie_to(a, pod) : LINK(0, NULL);
        if (!tie.facts) continue;
        struct timeline *workload = timeline_workload(w, t);
        if (timelines_have(&followed, workload) || window_is_late(w, 0)) continue;
        if (followed.count == TIMELINES_MAX) {
            a->verdict.checked[CHECK_NODE] = false;
            return;
        }
        timelines_add(&followed, workload);
        compare_workload(a, workload, since, link_via(a, tie.facts | sudden, tie.why, workload));
        if (tie.facts & FACT_SERVER) follow_agent(a, workload, since, agent_facts(a, sudden));
    }
}
