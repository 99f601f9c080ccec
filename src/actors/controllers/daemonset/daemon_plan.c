#include "actors/controllers/daemonset/daemon_plan.h"

static bool is_running(const struct daemon_pod *pod)
{
    return !pod->deleting && !pod->finished && !pod->doomed;
}

/* Returns the running pod to keep that has the current template (if `updated`) or an old one, or NULL if there is none.
 * Surplus pods are marked as doomed. With maxSurge, the first updated pod and the first old pod are kept; without it,
 * only the first pod is. */
static struct daemon_pod *keep_first(const struct daemon_view *v, bool updated)
{
    struct daemon_pod *first = NULL;
    for (size_t i = 0; i < v->count; i++) {
        struct daemon_pod *pod = &v->pods[i];
        if (!is_running(pod) || (v->surge && pod->updated != updated)) continue;
        if (first)
            pod->doomed = true;
        else
            first = pod;
    }
    return first && first->updated == updated ? first : NULL;
}

/* Plans for a set without maxSurge, where the old and the new pod never run at the same time. */
static enum daemon_need plan_replace(const struct daemon_view *v, bool taken)
{
    struct daemon_pod *new = keep_first(v, true), *old = keep_first(v, false);
    if (!new && !old) return taken ? DAEMON_PROGRESS : v->wanted ? DAEMON_POD : DAEMON_NOTHING;
    if (new) return new->available ? DAEMON_NOTHING : DAEMON_PROGRESS;
    if (!v->rolls) return DAEMON_NOTHING;
    if (old->available) return DAEMON_UPDATE;
    old->doomed = true;
    return DAEMON_PROGRESS;
}

static enum daemon_need plan_surge(const struct daemon_view *v)
{
    struct daemon_pod *new = keep_first(v, true), *old = keep_first(v, false);
    if (!new && !old) return v->wanted ? DAEMON_POD : DAEMON_NOTHING;
    if (!old) return DAEMON_NOTHING;
    if (new) {
        old->doomed = !old->ready || new->available;
        return old->doomed ? DAEMON_NOTHING : DAEMON_PROGRESS;
    }
    if (!v->rolls) return DAEMON_NOTHING;
    if (old->available) return DAEMON_UPDATE;
    old->doomed = !v->wanted;
    return v->wanted ? DAEMON_POD : DAEMON_NOTHING;
}

enum daemon_need daemon_plan(const struct daemon_view *v)
{
    bool taken = false; /* The node is occupied by a pod that has to terminate first. */
    for (size_t i = 0; i < v->count; i++) {
        struct daemon_pod *pod = &v->pods[i];
        pod->doomed = !pod->deleting && (pod->finished || !v->allowed);
        taken |= pod->doomed || (pod->deleting && !pod->finished);
    }
    if (!v->allowed) return DAEMON_NOTHING;
    return v->surge ? plan_surge(v) : plan_replace(v, taken);
}
