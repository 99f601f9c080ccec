#include "actors/controllers/common/pod_finder.h"

#include "actors/controllers/common/actor_index.h"
#include "base/mem.h"

/* A namespace that had many pods when it was scanned. */
struct scanned_namespace {
    istr name;
    /* The number of scans. Once it reaches POD_FINDER_SCANS, `labels` indexes all pods in the namespace. */
    unsigned scans;
    struct actor_index labels;
    size_t pods;
    /* The number of pods that were created, removed or relabeled since the last search. */
    size_t updates;
};

static bool is_indexed(const struct scanned_namespace *n)
{
    return n && n->scans >= POD_FINDER_SCANS;
}

static struct str label_key(struct buf *out, struct str key, struct str value)
{
    buf_clear(out);
    buf_append(out, key.p, key.n);
    buf_putc(out, '=');
    if (value.n) buf_append(out, value.p, value.n);
    return buf_str(out);
}

static void index_labels(struct scanned_namespace *n, struct actor *a, const struct object *pod,
                         int sign)
{
    buf_auto struct buf key = BUF_INIT;
    for (struct mp_iter it = mp_items(object_labels(pod)); mp_iter_next(&it);)
        actor_index_update(&n->labels, label_key(&key, it.key, mp_str(it.value)), a, sign);
}

static void scanned_namespace_free(struct scanned_namespace *n)
{
    actor_index_clear(&n->labels);
    mem_free(n);
}

void pod_finder_init(struct pod_finder *f, struct world *w, const struct subscriber *s)
{
    *f = (struct pod_finder){.world = w, .subscriber = s};
}

void pod_finder_clear(struct pod_finder *f)
{
    struct scanned_namespace *n;
    for (size_t i = 0; (n = map_next(&f->namespaces, &i));) scanned_namespace_free(n);
    map_free(&f->namespaces);
}

void pod_finder_changed(struct pod_finder *f, const struct object *before,
                        const struct object *after)
{
    const struct object *any = after ? after : before;
    if (!any || !f->namespaces.count || (before && after && before->body == after->body)) return;
    istr ns = any->id->ns;
    struct scanned_namespace *n = map_get(&f->namespaces, &ns, sizeof ns);
    if (!n || (before && after && mp_same(object_labels(before), object_labels(after)))) return;
    if (!before) n->pods++;
    if (!after) n->pods--;
    if (!n->pods || ++n->updates > n->pods + POD_FINDER_MANY_PODS) {
        scanned_namespace_free(map_del(&f->namespaces, &ns, sizeof ns));
    } else if (is_indexed(n)) {
        struct actor *a = actor_of(f->world, any);
        if (before) index_labels(n, a, before, -1);
        if (after) index_labels(n, a, after, 1);
    }
}

/* Visits the pods that have the rarest of the labels that the selector requires. Returns false if it requires none. */
static bool search_index(const struct scanned_namespace *n, const struct selector *selector,
                         pod_finder_fn *fn, void *ctx)
{
    buf_auto struct buf key = BUF_INIT;
    struct str name, value, best_name = {0}, best_value = {0};
    size_t fewest = SIZE_MAX;
    for (size_t at = 0; selector_next_required_label(selector, &at, &name, &value);) {
        size_t count = actor_index_count(&n->labels, label_key(&key, name, value));
        if (count < fewest) fewest = count, best_name = name, best_value = value;
    }
    if (fewest == SIZE_MAX) return false;
    actor_list_auto struct actor_list pods = {0};
    actor_index_collect(&n->labels, label_key(&key, best_name, best_value), &pods);
    actor_list_sort(&pods);
    for (size_t i = 0; i < pods.count; i++) fn(ctx, pods.items[i]->object);
    return true;
}

/* Visits all pods in the namespace and returns their number. Also indexes them in `building`, unless that is NULL. */
static size_t scan_namespace(const struct pod_finder *f, istr ns,
                             struct scanned_namespace *building, pod_finder_fn *fn, void *ctx)
{
    size_t count = 0;
    for (struct actor *a = world_first(f->world, kind_pod, ns); a; a = world_next(a, ns)) {
        if (!world_has_delivered(f->subscriber, a)) continue;
        if (building) index_labels(building, a, a->object, 1);
        fn(ctx, a->object);
        count++;
    }
    return count;
}

bool pod_finder_each(struct pod_finder *f, istr ns, const struct selector *selector,
                     pod_finder_fn *fn, void *ctx)
{
    struct scanned_namespace *n = map_get(&f->namespaces, &ns, sizeof ns);
    if (n) n->updates = 0;
    if (is_indexed(n) && search_index(n, selector, fn, ctx)) return false;
    bool builds = n && !is_indexed(n) && ++n->scans == POD_FINDER_SCANS;
    size_t pods = scan_namespace(f, ns, builds ? n : NULL, fn, ctx);
    if (!n && pods >= POD_FINDER_MANY_PODS) {
        n = mem_new(struct scanned_namespace);
        *n = (struct scanned_namespace){.name = ns, .scans = 1, .pods = pods};
        map_put(&f->namespaces, &n->name, sizeof n->name, n);
    }
    return true;
}
