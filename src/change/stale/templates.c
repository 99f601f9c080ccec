/* Finds the traces that an owner's undone template or specification has left in the objects made from it. */
#include "change/stale/search.h"

struct template_trace {
    struct buf undone; /* The paths that the undo changes, each followed by a line break. */
    bool found;
};

static void note_undone_path(void *ctx, const struct difference *d)
{
    struct template_trace *t = ctx;
    buf_printf(&t->undone, "%.*s\n", STR_ARGS(d->path));
}

static void match_undone_path(void *ctx, const struct difference *d)
{
    struct template_trace *t = ctx;
    for (struct str rest = buf_str(&t->undone), path; !t->found && str_split(&rest, '\n', &path);)
        t->found = path_is_within(path, d->path) || path_is_within(d->path, path);
}

/* Returns whether `made` differs from the restored template in a field that the step reverts. */
static bool has_undone_template(const struct undo_step *step, const struct kind *kind,
                                struct mp made)
{
    const char *path = kind == kind_job ? "spec.jobTemplate" : "spec.template";
    const struct type *type = kind->versions[0].type;
    struct mp wanted = mp_path(step->wanted, path);
    struct template_trace t = {0};
    difference_each(type, wanted, mp_path(step->now, path), note_undone_path, &t);
    if (t.undone.len) difference_each(type, wanted, made, match_undone_path, &t);
    buf_free(&t.undone);
    return t.found;
}

/* A StatefulSet waits for a pod to be ready before it replaces it, and ReplicaSets never replace their pods. */
static bool rolls_out(const struct stale_owner *owner, struct mp pod)
{
    struct mp workload = owner->step ? owner->step->wanted : owner->object;
    if (mp_is(mp_path(workload, "spec.updateStrategy.type"), "OnDelete")) return false;
    return owner->kind == kind_deployment || owner->kind == kind_daemonset ||
           (owner->kind == kind_statefulset && listed_pod_is_ready(pod));
}

bool stale_goes_by_itself(const struct candidate *c)
{
    const struct undo_step *own = stale_step(c->search, c->kind, c->ns, c->name),
                           *home = stale_step(c->search, kind_namespace, c->ns, c->ns);
    if ((own && own->action != UNDO_CHANGE) || (home && home->action == UNDO_DELETE)) return true;
    for (const struct stale_owner *o = c->owners; o < c->owners + c->owner_count; o++) {
        if (!o->step) continue;
        if (o->step->action != UNDO_CHANGE) return true;
        /* A ReplicaSet shows the pod without what admission control has added. */
        struct mp made = o > c->owners && c->template.type == MP_MAP ? c->template : c->object;
        if (c->kind == kind_pod && rolls_out(o, c->object) &&
            has_undone_template(o->step, kind_pod, made))
            return true;
    }
    return false;
}

/* Only the operator knows what it makes of its resource, so a pod that fails counts even without a trace. */
static void check_operator(struct candidate *c, const struct stale_owner *top)
{
    if (!step_changes(top->step, "spec")) return;
    for (const struct stale_owner *o = c->owners; o < top; o++)
        if (rolls_out(o, c->object) || o->kind == kind_replicaset) return;
    bool has_trace = step_left_text_in(top->step, mp_get(c->object, "spec"));
    if (!has_trace && (c->kind != kind_pod || listed_pod_is_ready(c->object))) return;
    candidate_blame(c, top->step, "was created from the undone version of", "");
    c->may_recover = !has_trace;
    c->delayed = true;
    if (top > c->owners) c->input = c->owners[0];
}

void stale_check_owners(struct candidate *c)
{
    for (const struct stale_owner *o = c->owners; !c->cause && o < c->owners + c->owner_count;
         o++) {
        if (!o->step || !step_precedes_creation(o->step, c->object)) continue;
        if (!o->kind || o->kind->custom)
            check_operator(c, o);
        else if (o == c->owners && c->kind != kind_pvc &&
                 has_undone_template(o->step, c->kind, c->object))
            candidate_blame(c, o->step, "was created from the undone template of", "");
    }
}
