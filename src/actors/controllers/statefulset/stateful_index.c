/* Keeps the index of each StatefulSet up to date as its pods, claims and ControllerRevisions change. */
#include "actors/controllers/statefulset/statefulset_internal.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/work.h"

/* --- timers --- */

static int timer_compare(const void *key, const struct tree_node *node)
{
    const struct stateful_pod *a = key, *b = container_of(node, struct stateful_pod, timer);
    work_add(WORK_STEP);
    if (a->due_s != b->due_s) return a->due_s < b->due_s ? -1 : 1;
    return a->row.key < b->row.key ? -1 : a != b;
}

void stateful_index_set_timer(struct stateful_index *x, struct stateful_pod *pod, int64_t due_s)
{
    if (pod->due_s) tree_remove(&x->timers, &pod->timer);
    pod->due_s = due_s;
    if (!due_s) return;
    uint64_t priority = hash_bytes(&pod->row.key, sizeof pod->row.key);
    tree_insert(&x->timers, pod, &pod->timer, (uint32_t)priority);
}

/* --- sets --- */

struct stateful_index *stateful_index_of(struct stateful_sets *c, const struct object *set)
{
    struct stateful_index *x = map_get(&c->indexes, &set->id->uid, sizeof set->id->uid);
    if (x) return x;
    x = mem_new(struct stateful_index);
    x->uid = set->id->uid;
    x->timers.compare = timer_compare;
    map_put(&c->indexes, &x->uid, sizeof x->uid, x);
    return x;
}

static void stateful_index_free(struct stateful_index *x)
{
    if (!x) return;
    pod_table_free(&x->pods);
    revisions_free(&x->revisions);
    tally_clear(&x->staying);
    number_set_clear(&x->blocked);
    mem_free(x);
}

void stateful_indexes_clear(struct stateful_sets *c)
{
    struct stateful_index *x;
    for (size_t i = 0; (x = map_next(&c->indexes, &i));) stateful_index_free(x);
    map_free(&c->indexes);
}

void stateful_set_changed(struct stateful_sets *c, const struct change *change)
{
    /* These fields affect every pod. stateful_read handles those that affect a range of ordinals. */
    static const char *const paths[] = {"spec.template", "spec.minReadySeconds",
                                        "spec.podManagementPolicy", "spec.volumeClaimTemplates",
                                        "spec.persistentVolumeClaimRetentionPolicy"};
    const struct object *before = change->before, *after = change->after;
    if (before && !after)
        stateful_index_free(map_del(&c->indexes, &before->id->uid, sizeof before->id->uid));
    if (!before || !after || before->body == after->body) return;
    struct stateful_index *x = stateful_index_of(c, after);
    revisions_forget(&x->revisions);
    number_set_clear(&x->blocked);
    for (size_t i = 0; i < COUNT_OF(paths); i++)
        if (!str_eq(doc_path(before->body, paths[i]).raw, doc_path(after->body, paths[i]).raw))
            pod_table_reread(&x->pods, 0, INT64_MAX);
}

/* --- dependents --- */

void stateful_revision_moved(struct dependents *d, const struct object *owner,
                             const struct object *before, struct object *after)
{
    struct stateful_index *x =
        stateful_index_of(container_of(d, struct stateful_sets, revisions), owner);
    revisions_forget(&x->revisions);
    number_set_clear(&x->blocked);
    if (revisions_is_used(&x->revisions, after ? after : before))
        pod_table_reread(&x->pods, 0, INT64_MAX);
}

static void count_label(struct stateful_index *x, const struct object *pod, int sign)
{
    struct str label = pod_revision_label(pod);
    revisions_count_use(&x->revisions, label, sign);
    if (label.n && !pod->deleted_s) tally_add(&x->staying, label, sign);
}

void stateful_pod_moved(struct dependents *d, const struct object *owner,
                        const struct object *before, struct object *after)
{
    int64_t ordinal = stateful_ordinal(owner, after ? after : before);
    if (ordinal < 0) return;
    struct stateful_index *x =
        stateful_index_of(container_of(d, struct stateful_sets, pods), owner);
    struct stateful_pod *pod = pod_table_get(&x->pods, ordinal);
    number_set_put(&x->blocked, ordinal, false);
    if (after) count_label(x, after, 1);
    if (pod) count_label(x, pod->row.object, -1);
    if (after) {
        pod_table_put(&x->pods, ordinal, after, sizeof *pod);
    } else if (pod) {
        stateful_index_set_timer(x, pod, 0);
        pod_table_remove(&x->pods, &pod->row);
    }
}

static void ordinal_changed(struct stateful_index *x, int64_t ordinal)
{
    struct pod_row *row = pod_table_get(&x->pods, ordinal);
    if (row) pod_table_set_group(&x->pods, row, STATEFUL_UNCHECKED, true);
    number_set_put(&x->blocked, ordinal, false);
}

/* A pod is named SET-ORDINAL. A claim is named TEMPLATE-SET-ORDINAL, so the set's name may start after any of its
 * dashes. */
void stateful_name_changed(struct stateful_sets *c, const struct change *change)
{
    struct reconciler *r = &c->reconciler;
    const struct object *o = change_object(change);
    struct str name = object_name(o);
    size_t end = name.n;
    uint64_t ordinal;
    while (end && name.p[end - 1] >= '0' && name.p[end - 1] <= '9') end--;
    if (end < 2 || name.p[end - 1] != '-' || !c->indexes.count ||
        !str_to_u64((struct str){name.p + end, name.n - end}, &ordinal) || ordinal > INT32_MAX)
        return;
    for (size_t at = 0; at < (o->id->kind == kind_pod ? 1 : end - 1); at++) {
        if (at && name.p[at - 1] != '-') continue;
        struct str set_name = {name.p + at, end - 1 - at};
        const struct object *set = world_get(r->world, kind_statefulset, o->id->ns, set_name);
        struct stateful_index *x =
            set ? map_get(&c->indexes, &set->id->uid, sizeof set->id->uid) : NULL;
        if (!x) continue;
        ordinal_changed(x, (int64_t)ordinal);
        if (!change->after)
            work_queue_add(&r->queue, kind_statefulset, o->id->ns, set_name, change->revision);
    }
}
