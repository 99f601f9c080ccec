/* Decides commands for Jobs. A Job without a manual selector selects its pods by its UID, which the fold fills in
 * (fold_job.c). Deleting a Job orphans its pods by default, unless the cluster's legacy behavior setting is enabled
 * (proto/object/legacy_behavior.h). */
#include "actors/objects/kinds/kinds_internal.h"
#include "actors/objects/world/legacy.h"

static bool selects_itself(struct mp spec)
{
    return !mp_bool(mp_get(spec, "manualSelector"), false);
}

void job_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                struct decision *out)
{
    if (c->op == COMMAND_DELETE && c->propagation == PROPAGATION_DEFAULT &&
        !legacy_behavior_is_enabled(legacy_holder(w))) {
        object_decide_orphaning(a, c, now_ms, out);
        return;
    }
    object_decide(w, a, c, now_ms, out);
    if (c->op != COMMAND_CREATE || !out->count) return;
    struct event *e = &out->events[0];
    e->embeds_uid = selects_itself(doc_path(e->body, "spec"));
    e->embeds_prefixed = e->embeds_uid && level_has_feature(w->format, FEATURE_JOB_LABELS);
}
