#include "actors/controllers/common/pod_finder.h"

#include "actors/controllers/common/actor_index.h"
#include "actors/controllers/common/work_queue.h"
#include "base/mem.h"

enum {
    STEP_PODS = 32,
    /* The most pods that are sorted in one call. A search for more scans the namespace. */
    BULK_PODS = 4096,
};

/* A namespace that had many pods when it was scanned. */
struct scanned_namespace {
    istr name;
    unsigned scans; /* The number of scans. The index is built once it reaches POD_FINDER_SCANS. */
    /* The index has all pods if it is complete, and otherwise those up to the cursor. */
    struct actor_index labels;
    struct world_cursor cursor;
    bool is_complete;
    size_t indexed;
    size_t pods; /* The number of pods. It is an estimate until the index is complete. */
    /* The number of pods that were created, removed or relabeled since the last search. */
    size_t updates;
};

struct pod_search {
    struct pod_finder *finder;
    istr ns;
    const struct selector *selector;
    /* References to the pods that the index has named, or NULL while the namespace is scanned. */
    struct ident **candidates;
    size_t count, at;
    struct world_cursor cursor;
    size_t scanned;
};

static bool cursor_has_passed(const struct world_cursor *cursor, struct str name)
{
    return str_cmp(name, (struct str){cursor->name, cursor->name_len}) <= 0;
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
    n->indexed += (size_t)sign;
    mp_each(it, object_labels(pod))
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
    } else if (n->is_complete || cursor_has_passed(&n->cursor, object_name(any))) {
        struct actor *a = actor_of(f->world, any);
        if (before) index_labels(n, a, before, -1);
        if (after) index_labels(n, a, after, 1);
    }
}

/* Returns the namespace of the search if it should have an index, and otherwise NULL. */
static struct scanned_namespace *namespace_to_index(const struct pod_search *s)
{
    struct str key, value;
    struct scanned_namespace *n = map_get(&s->finder->namespaces, &s->ns, sizeof s->ns);
    if (!n || !selector_required_label(s->selector, &key, &value)) return NULL;
    n->updates = 0;
    return n->scans >= POD_FINDER_SCANS ? n : NULL;
}

/* Pods are delivered in name order, so a walk ends at the first one that has not been. */
static bool is_delivered(const struct pod_finder *f, const struct actor *a)
{
    return a && world_has_delivered(f->subscriber, a);
}

static void index_extend(const struct pod_finder *f, struct scanned_namespace *n, size_t most)
{
    struct actor *a = world_resume(f->world, kind_pod, n->name, &n->cursor);
    for (; most && is_delivered(f, a); a = world_next(a, n->name), most--) {
        index_labels(n, a, a->object, 1);
        world_cursor_set(&n->cursor, a);
    }
    n->is_complete = !is_delivered(f, a);
    if (n->is_complete || n->pods < n->indexed) n->pods = n->indexed;
}

/* Lists the pods that have the rarest of the labels that the selector requires. Returns false if they are more than
 * `most`. */
static bool index_find(const struct scanned_namespace *n, const struct selector *selector,
                       size_t most, struct actor_list *out)
{
    buf_auto struct buf key = BUF_INIT;
    struct str name, value, best_name = {0}, best_value = {0};
    size_t fewest = SIZE_MAX;
    for (size_t at = 0; selector_next_required_label(selector, &at, &name, &value);) {
        size_t count = actor_index_count(&n->labels, label_key(&key, name, value));
        if (count < fewest) fewest = count, best_name = name, best_value = value;
    }
    if (fewest > most) return false;
    actor_index_collect(&n->labels, label_key(&key, best_name, best_value), out);
    actor_list_sort(out);
    return true;
}

/* Visits further pods of the namespace, and returns whether they were the last. */
static bool scan_namespace(struct pod_search *s, size_t most, pod_finder_fn *fn, void *ctx)
{
    struct pod_finder *f = s->finder;
    bool was_long = s->scanned >= POD_FINDER_MANY_PODS;
    struct actor *a = world_resume(f->world, kind_pod, s->ns, &s->cursor);
    for (; most && is_delivered(f, a); a = world_next(a, s->ns), s->scanned++) {
        fn(ctx, a->object);
        if (!--most) world_cursor_set(&s->cursor, a);
    }
    struct scanned_namespace *n = map_get(&f->namespaces, &s->ns, sizeof s->ns);
    if (!was_long && s->scanned >= POD_FINDER_MANY_PODS) {
        if (!n) {
            n = mem_new(struct scanned_namespace);
            n->name = s->ns;
            map_put(&f->namespaces, &n->name, sizeof n->name, n);
        }
        n->scans++;
    }
    if (n && !n->is_complete && n->pods < s->scanned) n->pods = s->scanned;
    return !is_delivered(f, a);
}

/* --- searches --- */

struct pod_search *pod_search_begin(struct pod_finder *f, istr ns, const struct selector *selector)
{
    if (!selector || world_delivers_later(f->subscriber, kind_pod)) return NULL;
    struct pod_search *s = mem_alloc(sizeof *s);
    *s = (struct pod_search){.finder = f, .ns = ns, .selector = selector};
    return s;
}

void pod_search_end(struct pod_search **search)
{
    struct pod_search *s = *search;
    if (!s) return;
    for (size_t i = 0; i < s->count; i++) ident_unref(s->candidates[i]);
    mem_free(s->candidates);
    mem_free(s);
    *search = NULL;
}

static void search_take_candidates(struct pod_search *s, const struct scanned_namespace *n)
{
    actor_list_auto struct actor_list pods = {0};
    if (!index_find(n, s->selector, BULK_PODS, &pods)) return;
    s->candidates = mem_alloc((pods.count + 1) * sizeof(struct ident *));
    for (size_t i = 0; i < pods.count; i++)
        if (!cursor_has_passed(&s->cursor, actor_name(pods.items[i])))
            s->candidates[s->count++] = ident_ref(pods.items[i]->object->id);
}

/* Searches that run at the same time build the index together, instead of each scanning the namespace. */
bool pod_search_step(struct pod_search *s, pod_finder_fn *fn, void *ctx)
{
    struct scanned_namespace *n = s->candidates ? NULL : namespace_to_index(s);
    if (n && !n->is_complete) {
        index_extend(s->finder, n, STEP_PODS);
        return false;
    }
    if (n) search_take_candidates(s, n);
    if (!s->candidates) return scan_namespace(s, STEP_PODS, fn, ctx);
    for (unsigned i = 0; i < STEP_PODS && s->at < s->count; i++) {
        struct object *pod =
            world_get(s->finder->world, kind_pod, s->ns, str_of(s->candidates[s->at++]->name));
        if (pod) fn(ctx, pod);
    }
    return s->at == s->count;
}

bool pod_search_continue(struct pod_search **search, struct work_item *item, pod_finder_fn *fn,
                         void *ctx)
{
    while (*search && !pod_search_step(*search, fn, ctx))
        if (work_item_yields(item)) return false;
    pod_search_end(search);
    return true;
}
