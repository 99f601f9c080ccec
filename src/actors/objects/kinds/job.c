/* Jobs: those without a selector of their own select their pods by their uid, which the fold writes
 * (fold_job.c). Without legacy behavior, deleting a Job orphans its pods by default. */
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
