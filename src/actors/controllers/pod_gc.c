/* Deletes finished pods while there are more than --terminated-pod-gc-threshold. As in Kubernetes, evicted pods go
 * first and then the oldest, and pods that only a finalizer keeps still count. Kubernetes' controller of this name also
 * removes the pods of lost nodes, which node_lifecycle/ does here.
 *
 * A pod that is deleted before it has a node, and that a finalizer keeps, is marked as failed. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/ident_set.h"
#include "actors/controllers/common/pod_failure.h"
#include "actors/controllers/common/reconciler.h"
#include "base/hash.h"
#include "base/work.h"
#include "proto/object/pod.h"
#include "proto/settings/setting.h"

enum { PASS_EVERY_MS = 20000 };
/* Most finalizers are removed at once, and an immediate status update would conflict with that write. */
enum { FAIL_AFTER_S = 10 };

struct finished_pod {
    struct tree_node node;
    const struct ident *id;
    bool is_evicted;
};

struct pod_gc {
    struct reconciler reconciler;
    uint32_t threshold;
    struct tree pods; /* The finished pods, in the order of their deletion. */
    /* The next pod of the current pass, or NULL between passes, and the number of pods before it. */
    struct tree_node *next;
    size_t passed;
    uint64_t next_pass_ms;
    size_t stranded; /* The number of pods for which is_stranded holds. */
};

static struct pod_gc *pod_gc_of(struct reconciler *r)
{
    return container_of(r, struct pod_gc, reconciler);
}

static int finished_compare(const void *key, const struct tree_node *node)
{
    const struct finished_pod *a = key, *b = container_of(node, struct finished_pod, node);
    work_add(WORK_LOOKUP);
    if (a->is_evicted != b->is_evicted) return a->is_evicted ? -1 : 1;
    if (a->id->created_s != b->id->created_s) return a->id->created_s < b->id->created_s ? -1 : 1;
    int order = strcmp(a->id->name, b->id->name);
    return order ? order : strcmp(a->id->ns, b->id->ns);
}

/* Returns {0} unless the pod exists and has finished. */
static struct finished_pod finished_of(const struct object *pod)
{
    if (!pod || !pod_is_finished(pod)) return (struct finished_pod){0};
    bool is_evicted =
        str_is(pod_phase(pod), "Failed") && mp_is(status_path(pod->status, "reason"), "Evicted");
    return (struct finished_pod){.id = pod->id, .is_evicted = is_evicted};
}

static bool is_passed(const struct pod_gc *c, const struct finished_pod *pod)
{
    return c->next && finished_compare(pod, c->next) < 0;
}

static void finished_remove(struct pod_gc *c, struct tree_node *node)
{
    if (node == c->next) c->next = tree_next(node);
    tree_remove(&c->pods, node);
    mem_free(container_of(node, struct finished_pod, node));
}

/* One item, which has no namespace, stands for all finished pods. */
static void pod_gc_enqueue(struct reconciler *r)
{
    struct pod_gc *c = pod_gc_of(r);
    if (c->pods.count > c->threshold) work_queue_add(&r->queue, kind_pod, NULL, STR("finished"), 0);
}

/* Returns whether the pod is being deleted and has no node that could report its end. */
static bool is_stranded(const struct object *pod)
{
    return pod && pod->deleted_s && !pod->node && !pod_is_finished(pod);
}

static void queue_if_stranded(struct work_queue *q, const struct object *pod, uint64_t cause)
{
    if (is_stranded(pod)) work_queue_add(q, kind_pod, pod->id->ns, object_name(pod), cause);
}

static void pod_gc_add_all(struct reconciler *r)
{
    pod_gc_enqueue(r);
    if (pod_gc_of(r)->stranded) work_queue_scan(&r->queue, kind_pod, NULL, queue_if_stranded, 0);
}

static void pod_gc_changed(struct reconciler *r, const struct change *change)
{
    struct pod_gc *c = pod_gc_of(r);
    if (change_object(change)->id->kind != kind_pod) return;
    c->stranded += is_stranded(change->after);
    c->stranded -= is_stranded(change->before);
    queue_if_stranded(&r->queue, change->after, change->revision);
    struct finished_pod was = finished_of(change->before), is = finished_of(change->after);
    if (was.id == is.id && was.is_evicted == is.is_evicted) return;
    if (was.id) {
        c->passed -= is_passed(c, &was);
        finished_remove(c, tree_find(&c->pods, &was));
    }
    if (!is.id) return;
    struct finished_pod *pod = mem_copy(&is, sizeof is);
    tree_insert(&c->pods, pod, &pod->node, (uint32_t)hash_bytes(&is.id->uid, sizeof is.id->uid));
    c->passed += is_passed(c, pod);
    pod_gc_enqueue(r);
}

/* The cause is the pod's own last change, so that the history does not blame the user whose pod exceeded the limit. */
static void delete_pod(struct work_item *item, const struct object *pod)
{
    if (pod->deleted_s && !pod->grace_s) return;
    struct command *command = command_on(COMMAND_DELETE, pod, item->queue->user, pod->revision);
    command->grace_s = 0;
    work_item_send(item, command);
}

static void delete_surplus(struct reconciler *r, struct work_item *item)
{
    struct pod_gc *c = pod_gc_of(r);
    if (!c->next && r->queue.now_ms >= c->next_pass_ms) {
        c->next = tree_first(&c->pods);
        c->passed = 0;
        c->next_pass_ms = r->queue.now_ms + PASS_EVERY_MS;
    }
    while (c->next && c->pods.count - c->passed > c->threshold) {
        delete_pod(item,
                   ident_object(r->world, container_of(c->next, struct finished_pod, node)->id));
        c->next = tree_next(c->next);
        c->passed++;
        if (work_item_yields(item)) return;
    }
    c->next = NULL;
    if (c->pods.count > c->threshold) work_item_poll_at(item, c->next_pass_ms);
}

static void fail_stranded(struct reconciler *r, struct work_item *item)
{
    const struct object *pod = world_get(r->world, kind_pod, item->ns, work_item_name(item));
    if (!is_stranded(pod)) return;
    int64_t left_s = pod->deleted_s + FAIL_AFTER_S - controller_wall_s(r->system);
    /* A longer wait means that the clock has been set back. */
    if (left_s > 0 && left_s <= FAIL_AFTER_S)
        work_item_requeue_at(item, r->queue.now_ms + (uint64_t)left_s * 1000);
    else
        pod_mark_failed(item, pod);
}

static void pod_gc_reconcile(struct reconciler *r, struct work_item *item)
{
    (item->ns ? fail_stranded : delete_surplus)(r, item);
}

static void pod_gc_clear(struct reconciler *r)
{
    struct pod_gc *c = pod_gc_of(r);
    c->stranded = 0;
    while (c->pods.count) finished_remove(c, tree_first(&c->pods));
}

static uint32_t threshold_of(const struct reconciler *r)
{
    uint64_t threshold = setting_number(system_get_options(r->system)->settings,
                                        SETTING_TERMINATED_POD_GC_THRESHOLD);
    return threshold ? (uint32_t)threshold : UINT32_MAX;
}

/* The threshold is a cluster setting, which may change at any time. */
static void pod_gc_turn(struct reconciler *r, uint64_t now_ms)
{
    (void)now_ms;
    struct pod_gc *c = pod_gc_of(r);
    if (c->threshold == threshold_of(r)) return;
    c->threshold = threshold_of(r);
    pod_gc_enqueue(r);
}

static void pod_gc_init(struct reconciler *r, const struct controller_times *times)
{
    struct pod_gc *c = pod_gc_of(r);
    (void)times;
    c->threshold = threshold_of(r);
    c->pods.compare = finished_compare;
}

static const struct reconciler_type pod_gc_type = {
    .name = "podgc",
    .user = "system:serviceaccount:kube-system:pod-garbage-collector",
    .size = sizeof(struct pod_gc),
    .takes = "pods",
    .respects_budget = true,
    .init = pod_gc_init,
    .turn = pod_gc_turn,
    .free = pod_gc_clear,
    .changed = pod_gc_changed,
    .restored = pod_gc_clear,
    .add_all = pod_gc_add_all,
    .reconcile = pod_gc_reconcile};
const struct controller pod_gc_controller = {.duties = {"podgc"}, .reconciler = &pod_gc_type};
