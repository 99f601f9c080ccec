/* The scheduler's fast path. It assigns a node to a pod while the pod's creation is being decided, so that one event
 * records both. Any pod that is not a simple case goes through the queue instead. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/controller.h"
#include "actors/objects/kinds/pod_topology.h"
#include "base/mem.h"
#include "proto/object/condition.h"

static struct resident placement_resident(struct scheduler *s, const struct placement *p)
{
    return (struct resident){.order = p->order,
                             .pod = placer_view(&s->placer, p->command->ns, p->body),
                             .start_s = NOT_STARTED,
                             .state = RESIDENT_UNEVICTABLE};
}

static void placement_end(struct scheduler *s, struct placement *p)
{
    struct resident like = placement_resident(s, p);
    preemption_remove(&s->preemption, p->node, &like);
    p->command->placement = NULL;
    list_remove(&p->link);
    doc_unref(p->body);
    mem_free(p);
}

/* Pods that are already waiting take precedence, including blocked ones for which capacity may have become
 * available. */
static bool others_wait(const struct scheduler *s)
{
    const struct queue *q = &s->queue;
    return queue_first(q) || q->later.count || s->is_waking ||
           (!list_empty(&q->blocked) && (s->helped || s->placer.helped));
}

static istr find_node(struct scheduler *s, const struct pod_view *pod)
{
    if (!pod->ours || pod->gated || pod->claims || pod->resource_claims || others_wait(s))
        return NULL;
    if (pod->extended.count) {
        struct device_source from = devices_source(s);
        if (pod_has_class_resources(&from, pod)) return NULL;
    }
    struct pod_group_id id = {placer_class(&s->placer, pod), pod->priority, NULL};
    bool fits_nowhere = queue_has_group(&s->queue, &id);
    if (fits_nowhere || !rate_limit_available(&s->work, controller_now_ms(s->system))) return NULL;
    uint64_t before = s->placer.work++;
    int64_t index = placer_try_best(&s->placer, pod);
    rate_limit_spend(&s->work, s->placer.work - before);
    return index < 0 ? NULL : s->placer.nodes.rows[index].name;
}

/* Sets PodScheduled=True in the new pod's status, as a binding would. Pods that are created in the same second share
 * the resulting document. */
static void mark_scheduled(struct at_once *a, struct event *created, int64_t time_s)
{
    struct bound_status *last = &a->status;
    if (last->before != created->status || last->time_s != time_s) {
        doc_unref(last->before);
        doc_unref(last->after);
        last->before = doc_ref(created->status);
        last->after = status_with_condition(created->status, "PodScheduled", STR("True"), STR(""),
                                            STR(""), time_s, NULL);
        last->time_s = time_s;
    }
    doc_unref(created->status);
    created->status = doc_ref(last->after);
}

static void at_once_place(struct pod_placer *hook, struct command *c, struct event *created,
                          int64_t time_ms)
{
    struct scheduler *s = container_of(hook, struct scheduler, at_once.hook);
    if (!s->subscriber.leads || s->subscriber.behind) return;
    uint64_t began_ms = controller_now_ms(s->system);
    istr node = find_node(s, placer_view(&s->placer, c->ns, created->body));
    if (!node) return;
    histogram_add(&s->counts.searches, controller_now_ms(s->system) - began_ms);
    created->body = pod_with_topology(s->at_once.world, created->body, node);
    struct placement *p = c->placement = mem_new(struct placement);
    /* The pod's revision is not known yet, so use an order number that no real pod has. */
    *p = (struct placement){.command = c,
                            .body = doc_ref(created->body),
                            .node = node,
                            .order = INT64_MAX - s->at_once.count++,
                            .began_ms = began_ms};
    list_push(&s->at_once.under_way, &p->link);
    struct resident one = placement_resident(s, p);
    preemption_add(&s->preemption, node, &one);
    created->node = istr_str(node);
    created->placed_by = istr_str(s->who);
    mark_scheduled(&s->at_once, created, time_ms / 1000);
}

static void at_once_answered(struct pod_placer *hook, struct command *c, const struct result *r)
{
    struct scheduler *s = container_of(hook, struct scheduler, at_once.hook);
    if (c->placement) {
        placement_end(s, c->placement);
        s->helped = true;
    }
    if (r->http < 400) pod_report_bound(s, r);
}

/* Events are folded in the order in which they were decided, so only the oldest placement can match. */
void at_once_created(struct scheduler *s, const struct object *pod)
{
    if (list_empty(&s->at_once.under_way)) return;
    struct placement *first = container_of(s->at_once.under_way.next, struct placement, link);
    if (first->command->ns != pod->id->ns || !str_is(object_name(pod), first->command->name))
        return;
    const uint64_t took_ms = controller_now_ms(s->system) - first->began_ms;
    histogram_add(&s->counts.attempts[ATTEMPT_SCHEDULED], took_ms);
    histogram_add(&s->counts.times, took_ms);
    placement_end(s, first);
}

void at_once_start(struct scheduler *s)
{
    s->at_once.hook = (struct pod_placer){at_once_place, at_once_answered};
    list_init(&s->at_once.under_way);
    s->at_once.world = system_world(s->system);
    s->at_once.world->placer = &s->at_once.hook;
}

void at_once_forget(struct scheduler *s)
{
    list_each_safe(it, &s->at_once.under_way)
        placement_end(s, container_of(it, struct placement, link));
    doc_unref(s->at_once.status.before);
    doc_unref(s->at_once.status.after);
    s->at_once.status = (struct bound_status){0};
}
