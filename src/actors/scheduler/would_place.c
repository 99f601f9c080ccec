#include "actors/scheduler/would_place.h"

#include "actors/scheduler/scheduler_internal.h"

bool scheduler_would_place(struct scheduler *s, const struct object *pod, istr *node)
{
    struct pending *p = queue_find(&s->queue, &pod->id->uid);
    if (!p) return false;
    pending_reevaluate(s, p); /* The pod's claims may have been bound since it was queued. */
    /* The pod's own allocation precedes its binding in the log, and must not decide the answer. */
    devices_release(p);
    struct pod_devices *moved = devices_suppose_moved(s, p);
    if (moved) devices_check_selectors(s, moved);
    const struct pod_view *view = moved ? &moved->view : pending_view(s, p);
    int64_t index;
    do {
        index = p->nominated ? placer_best_again(&s->placer, view, p->nominated,
                                                 placer_view(&s->placer, p->ns, p->body))
                             : placer_best(&s->placer, view);
    } while (devices_need_another_search(s, view, index));
    devices_suppose_end(s, p, moved);
    *node = index < 0 ? NULL : s->placer.nodes.rows[index].name;
    return true;
}
