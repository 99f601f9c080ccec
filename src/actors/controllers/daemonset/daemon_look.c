/* Evaluates the nodes that are marked for a DaemonSet: what each node needs, and what it contributes to the counts in
 * the set's status. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/daemonset/daemonset_internal.h"
#include "base/backoff.h"
#include "base/mem.h"
#include "kube/defaults/adjust.h"

#include <stdlib.h>

/* The first failed pod on a node is deleted immediately. Further ones are deleted with a backoff of 1, 2, 4 ...
 * seconds, up to 15 minutes. The backoff is reset after half an hour without a failure, and when the spec changes. */
enum { RETRY_MS = 1000, RETRY_MAX_MS = 15 * 60 * 1000, RETRY_FORGET_MS = 30 * 60 * 1000 };

#define GENERATION_LABEL "pod-template-generation"

static bool is_updated(const struct daemon_turn *t, const struct object *pod)
{
    struct mp labels = object_labels(pod);
    struct str generation =
        mp_str(mp_get(doc_path(t->object->body, "metadata.annotations"), TEMPLATE_GENERATION));
    if (revisions_is_latest(&t->set->revisions, mp_str(mp_get(labels, REVISION_LABEL))))
        return true;
    return generation.n && str_eq(generation, mp_str(mp_get(labels, GENERATION_LABEL)));
}

static void read_pod(struct daemon_turn *t, struct daemon_node *n, struct object *pod,
                     struct daemon_pod *out)
{
    int64_t left_s;
    *out =
        (struct daemon_pod){.object = pod,
                            .finished = pod_is_finished(pod),
                            .deleting = pod->deleted_s != 0,
                            .ready = pod_is_ready(pod),
                            .available = pod_is_available(pod, t->min_ready_s, t->now_s, &left_s),
                            .updated = is_updated(t, pod)};
    if (left_s) delay_queue_add_at(&n->set->looks, &n->look, t->now_ms + (uint64_t)left_s * 1000);
}

static int by_place_and_age(const void *left, const void *right)
{
    const struct object *a = ((const struct daemon_pod *)left)->object,
                        *b = ((const struct daemon_pod *)right)->object;
    if (!a->node != !b->node) return a->node ? -1 : 1;
    return a->id->created_revision < b->id->created_revision ? -1 : a != b;
}

/* Returns the pod that represents the node in the set's status, or NULL if there is none. */
static const struct daemon_pod *first_pod(const struct daemon_view *v)
{
    for (size_t i = 0; i < v->count; i++)
        if (!v->pods[i].finished || !v->pods[i].deleting) return &v->pods[i];
    return NULL;
}

static void counts_add(struct daemon_counts *sum, const struct daemon_counts *n, int sign)
{
    sum->desired += sign * n->desired;
    sum->current += sign * n->current;
    sum->misscheduled += sign * n->misscheduled;
    sum->ready += sign * n->ready;
    sum->available += sign * n->available;
    sum->updated += sign * n->updated;
    sum->in_progress += sign * n->in_progress;
}

static struct daemon_counts count_node(const struct daemon_view *v, enum daemon_need need)
{
    const struct daemon_pod *pod = first_pod(v);
    struct daemon_counts n = {.desired = v->wanted, .misscheduled = !v->wanted && pod};
    n.in_progress = need == DAEMON_PROGRESS || (need == DAEMON_POD && !v->surge);
    if (!v->wanted || !pod) return n;
    n.current = 1;
    n.ready = pod->ready;
    n.available = pod->available;
    n.updated = pod->updated;
    return n;
}

/* Returns whether the backoff allows deleting a failed pod now. If it does not, the node is scheduled for a later
 * check. */
static bool may_retry(struct daemon_turn *t, struct daemon_node *n)
{
    if (n->failed_generation != t->object->generation) n->retry_ms = n->failures = 0;
    n->failed_generation = t->object->generation;
    if (t->now_ms < n->retry_ms) {
        delay_queue_add_at(&n->set->looks, &n->look, n->retry_ms);
        return false;
    }
    if (t->now_ms > n->retry_ms + RETRY_FORGET_MS) n->failures = 0;
    n->retry_ms = t->now_ms + backoff_delay(RETRY_MS, RETRY_MAX_MS, n->failures++);
    return true;
}

static void delete_pod(struct daemon_turn *t, struct daemon_node *n, const struct daemon_pod *pod)
{
    bool failed = pod->finished && mp_is(status_path(pod->object->status, "phase"), "Failed");
    if (failed && !may_retry(t, n)) return;
    if (pod->finished)
        recorder_event(t->controller->recorder, t->object, failed ? "Warning" : "Normal",
                       failed ? "FailedDaemonPod" : "SucceededDaemonPod",
                       "Found %s daemon pod %s/%s on node %s, will try to %s it",
                       failed ? "failed" : "succeeded", t->item->ns, pod->object->id->name, n->name,
                       failed ? "kill" : "delete");
    work_item_send(t->item,
                   command_on(COMMAND_DELETE, pod->object, t->item->queue->user, t->item->cause));
}

/* Handles a node that no longer exists. The node lifecycle controller removes the pods that are bound to it, so only
 * the pods that were never bound are deleted here. */
static void look_at_gone(struct daemon_turn *t, struct daemon_node *n)
{
    for (uint32_t i = 0; i < n->count; i++)
        if (!n->pods[i]->node && !n->pods[i]->deleted_s)
            work_item_send(t->item, command_on(COMMAND_DELETE, n->pods[i], t->item->queue->user,
                                               t->item->cause));
}

static void look_at(struct daemon_turn *t, struct daemon_node *n)
{
    mem_auto struct daemon_pod *pods = mem_alloc((n->count + 1) * sizeof *pods);
    struct daemon_view v = {.rolls = t->rolls, .surge = t->surge, .pods = pods, .count = n->count};
    v.wanted = n->wanted;
    v.allowed = n->allowed;
    for (uint32_t i = 0; i < n->count; i++) read_pod(t, n, n->pods[i], &pods[i]);
    qsort(pods, n->count, sizeof *pods, by_place_and_age);
    enum daemon_need need = daemon_plan(&v);
    n->counted = count_node(&v, need);
    if (need == DAEMON_POD) list_push(&n->set->missing, &n->link);
    if (need == DAEMON_UPDATE)
        list_push(t->surge && !n->wanted ? &n->set->unwanted : &n->set->outdated, &n->link);
    for (uint32_t i = 0; i < n->count; i++)
        if (pods[i].doomed) delete_pod(t, n, &pods[i]);
}

/* Evaluates one node. `n` is NULL if the index has no entry for it, and `node` is NULL if the Node does not exist. */
static void evaluate(struct daemon_turn *t, struct daemon_node *n, const struct object *node)
{
    struct daemon_set *s = t->set;
    bool wanted, allowed;
    daemon_rules_apply(&s->rules, node, &wanted, &allowed);
    if (!n && (!node || !wanted)) return;
    if (!n) n = daemon_node_find_or_make(s, object_name(node));
    n->exists = node != NULL;
    n->wanted = wanted;
    n->allowed = allowed;
    counts_add(&s->counts, &n->counted, -1);
    n->counted = (struct daemon_counts){0};
    delay_queue_remove(&n->look);
    list_remove(&n->link);
    if (node)
        look_at(t, n);
    else
        look_at_gone(t, n);
    counts_add(&s->counts, &n->counted, 1);
    daemon_node_release(n);
}

static struct str entry_name(const struct tree_node *entry)
{
    return istr_str(container_of(entry, struct daemon_node, by_name)->name);
}

/* Walks the Nodes and the index side by side, because either may have names that the other lacks. Returns false if the
 * item yields. */
static bool continue_scan(struct daemon_turn *t)
{
    struct daemon_set *s = t->set;
    struct str name = s->scanned.len ? buf_str(&s->scanned) : STR("");
    struct actor *a = world_after(s->world, kind_node, NULL, name);
    struct tree_node *entry = tree_ceiling(&s->nodes, &name);
    if (entry && str_eq(entry_name(entry), name)) entry = tree_next(entry);
    while (a || entry) {
        int order = !a ? 1 : !entry ? -1 : str_cmp(actor_name(a), entry_name(entry));
        const struct object *node = order <= 0 ? a->object : NULL;
        struct daemon_node *n =
            order >= 0 ? container_of(entry, struct daemon_node, by_name) : NULL;
        name = order <= 0 ? actor_name(a) : entry_name(entry);
        if (order <= 0) a = world_next(a, NULL);
        if (order >= 0) entry = tree_next(entry);
        evaluate(t, n, node);
        if (!work_batch_yields(&t->batch)) continue;
        buf_clear(&s->scanned);
        buf_append(&s->scanned, name.p, name.n);
        return false;
    }
    s->is_scanning = false;
    return true;
}

bool daemon_look(struct daemon_turn *t)
{
    struct daemon_set *s = t->set;
    if (s->is_scanning && !continue_scan(t)) return false;
    for (struct delay_queue_item *it; (it = delay_queue_take(&s->looks, t->now_ms));) {
        struct daemon_node *n = container_of(it, struct daemon_node, look);
        evaluate(t, n, world_get(s->world, kind_node, NULL, istr_str(n->name)));
        if (work_batch_yields(&t->batch)) return false;
    }
    return true;
}
