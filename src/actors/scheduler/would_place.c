#include "actors/scheduler/would_place.h"

#include "actors/scheduler/scheduler_internal.h"

bool scheduler_would_place(struct scheduler *s, const struct object *pod, istr *node)
{
    struct pending *p = queue_find(&s->queue, &pod->id->uid);
    if (!p) return false;
    pending_reevaluate(s, p); /* The pod's claims may have been bound since it was queued. */
    const struct pod_view *view = pending_view(s, p);
    int64_t index = p->nominated ? placer_best_again(&s->placer, view, p->nominated,
                                                     placer_view(&s->placer, p->ns, p->body))
                                 : placer_best(&s->placer, view);
    *node = index < 0 ? NULL : s->placer.nodes.rows[index].name;
    return true;
}
