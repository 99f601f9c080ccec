#include "actors/controllers/common/selector_index.h"

#include "base/mem.h"

/* A group holds the entries that require the same label in the same namespace. */
struct selector_index_group {
    struct list entries;
    uint32_t count, key_len;
    /* The address of the interned namespace. If the group has a label, the label's key, a NUL and its value follow. */
    char key[];
};

static struct str group_key(struct buf *b, istr ns, struct str key, struct str value)
{
    buf_clear(b);
    buf_append(b, &ns, sizeof ns);
    if (key.n) {
        buf_append(b, key.p, key.n);
        buf_putc(b, 0);
        buf_append(b, value.n ? value.p : "", value.n);
    }
    return buf_str(b);
}

static struct selector_index_group *group_find_or_make(struct selector_index *index, struct str key)
{
    struct selector_index_group *g = map_get(&index->groups, key.p, key.n);
    if (g) return g;
    g = mem_zalloc(sizeof *g + key.n);
    list_init(&g->entries);
    g->key_len = (uint32_t)key.n;
    memcpy(g->key, key.p, key.n);
    map_put(&index->groups, g->key, g->key_len, g);
    return g;
}

void selector_index_remove(struct selector_index *index, struct selector_index_entry *entry)
{
    struct selector_index_group *g = entry->group;
    if (!g) return;
    entry->group = NULL;
    list_remove(&entry->link);
    if (--g->count) return;
    map_del(&index->groups, g->key, g->key_len);
    mem_free(g);
    if (!index->groups.count) map_free(&index->groups);
}

/* A selector is stored in the group of one label that it requires. Returns the key of the first such group
 * that is not full, or of the smallest one if all are full, so that lookups scan few selectors. */
static struct str group_choose(const struct selector_index *index, istr ns,
                               const struct selector *selector, struct buf *b)
{
    struct str key, value, best_key = {0}, best_value = {0};
    uint32_t fewest = UINT32_MAX;
    size_t at = 0;
    while (fewest >= SELECTOR_INDEX_GROUP_FULL &&
           selector_next_required_label(selector, &at, &key, &value)) {
        struct str text = group_key(b, ns, key, value);
        const struct selector_index_group *g = map_get(&index->groups, text.p, text.n);
        uint32_t count = g ? g->count : 0;
        if (count < fewest) fewest = count, best_key = key, best_value = value;
    }
    return group_key(b, ns, best_key, best_value);
}

void selector_index_put(struct selector_index *index, istr ns, const struct selector *selector,
                        struct selector_index_entry *entry)
{
    buf_auto struct buf b = BUF_INIT;
    selector_index_remove(index, entry);
    if (!selector) return;
    entry->group = group_find_or_make(index, group_choose(index, ns, selector, &b));
    entry->group->count++;
    list_init(&entry->link);
    list_push(&entry->group->entries, &entry->link);
}

static void group_each(const struct selector_index *index, struct str key, selector_index_fn *fn,
                       void *ctx)
{
    struct selector_index_group *g = map_get(&index->groups, key.p, key.n);
    if (!g) return;
    list_each(it, &g->entries) fn(ctx, container_of(it, struct selector_index_entry, link));
}

void selector_index_each(const struct selector_index *index, istr ns, struct mp labels,
                         selector_index_fn *fn, void *ctx)
{
    if (!index->groups.count) return;
    buf_auto struct buf b = BUF_INIT;
    group_each(index, group_key(&b, ns, (struct str){0}, (struct str){0}), fn, ctx);
    for (struct mp_iter it = mp_items(labels); labels.type == MP_MAP && mp_iter_next(&it);)
        group_each(index, group_key(&b, ns, it.key, mp_str(it.value)), fn, ctx);
}

void selector_index_each_changed(const struct selector_index *index, const struct object *before,
                                 const struct object *after, selector_index_fn *fn, void *ctx)
{
    istr ns = (after ? after : before)->id->ns;
    if (before && (!after || after->body != before->body))
        selector_index_each(index, ns, object_labels(before), fn, ctx);
    if (after) selector_index_each(index, ns, object_labels(after), fn, ctx);
}
