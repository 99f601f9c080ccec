/* The HorizontalPodAutoscaler controller. It adjusts the replica count of a Deployment or another scalable object, to
 * keep the CPU usage, memory usage or another metric of its pods near a target value. */
#include "actors/controllers/autoscaler/autoscaler_internal.h"

enum { RETRY_MS = 500 };

static struct autoscaler *autoscaler_of(struct reconciler *r)
{
    return container_of(r, struct autoscaler, reconciler);
}

static void autoscaler_init(struct reconciler *r, const struct controller_times *times)
{
    struct autoscaler *c = autoscaler_of(r);
    c->recorder = recorder_new(r->system, "horizontal-pod-autoscaler", r->queue.user);
    pod_finder_init(&c->finder, r->world, &r->subscriber);
    c->sync_ms = times->autoscaler_sync_ms;
}

static void autoscaler_free(struct reconciler *r)
{
    struct autoscaler *c = autoscaler_of(r);
    scalers_clear(c);
    recorder_free(c->recorder);
}

/* Every selector must be known before the first evaluation, which looks for HPAs that select the same pods. */
static void hpa_select_pods(struct autoscaler *c, const struct object *hpa)
{
    struct scale_target target;
    struct mp reference = doc_path(hpa->body, "spec.scaleTargetRef");
    if (!scale_target_find(c->reconciler.world, hpa->id->ns, reference, &target, NULL))
        scaler_select(c, scaler_get(c, hpa), target.selector);
}

static void hpa_changed(struct autoscaler *c, const struct change *change)
{
    const struct object *before = change->before, *after = change->after;
    if (!after) {
        scaler_remove(c, &before->id->uid);
    } else if (!c->reconciler.subscriber.leads) {
        hpa_select_pods(c, after);
    } else if (!before || before->body != after->body) {
        struct scaler *s = map_get(&c->scalers, &after->id->uid, sizeof after->id->uid);
        if (s) s->next_ms = 0;
        work_queue_add(&c->reconciler.queue, kind_hpa, after->id->ns, object_name(after),
                       change->revision);
    }
}

static void autoscaler_changed(struct reconciler *r, const struct change *change)
{
    struct autoscaler *c = autoscaler_of(r);
    const struct kind *kind = change_object(change)->id->kind;
    if (kind == kind_pod)
        scalers_pod_changed(c, change->before, change->after);
    else if (kind == kind_hpa)
        hpa_changed(c, change);
}

static void autoscaler_restored(struct reconciler *r)
{
    scalers_clear(autoscaler_of(r));
}

static void hpa_enqueue(struct work_queue *q, const struct object *hpa, uint64_t cause)
{
    (void)cause;
    work_queue_add(q, hpa->id->kind, hpa->id->ns, object_name(hpa), hpa->id->created_revision);
}

static void autoscaler_add_all(struct reconciler *r)
{
    struct autoscaler *c = autoscaler_of(r);
    c->leads_since_ms = controller_now_ms(r->system);
    c->term++;
    work_queue_scan(&r->queue, kind_hpa, NULL, hpa_enqueue, 0);
}

static void autoscaler_reconcile(struct reconciler *r, struct work_item *item)
{
    struct autoscaler *c = autoscaler_of(r);
    uint64_t now_ms = r->queue.now_ms;
    struct object *hpa = world_get(r->world, kind_hpa, item->ns, work_item_name(item));
    if (!hpa || hpa->deleted_s) return;
    struct scaler *s = scaler_get(c, hpa);
    if (now_ms >= s->next_ms) {
        enum evaluation_result result = evaluate(c, s, hpa, item);
        if (result == EVALUATION_YIELDS) return;
        bool done = result == EVALUATION_DONE;
        if (done) scaler_forget_answers(s);
        s->next_ms = now_ms + (done ? c->sync_ms : RETRY_MS);
    }
    work_item_requeue_at(item, s->next_ms);
}

static const struct reconciler_type autoscaler_type = {
    .name = "horizontalpodautoscaling",
    .user = "system:serviceaccount:kube-system:horizontal-pod-autoscaler",
    .size = sizeof(struct autoscaler),
    .takes = "horizontalpodautoscalers.autoscaling pods",
    .respects_budget = true,
    .init = autoscaler_init,
    .free = autoscaler_free,
    .changed = autoscaler_changed,
    .restored = autoscaler_restored,
    .add_all = autoscaler_add_all,
    .reconcile = autoscaler_reconcile};
const struct controller autoscaler_controller = {.name = "horizontalpodautoscaling",
                                                 .reconciler = &autoscaler_type};
