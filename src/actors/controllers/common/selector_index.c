#include "actors/controllers/common/selector_index.h"

#include "base/mem.h"
#include "kube/selector/required_keys.h"

/* A group holds the entries that require the same label in the same namespace. */
struct selector_index_group {
    struct list links;
    uint32_t count, key_len;
    bool has_any_value;
    /* The address of the interned namespace and the label's key, if any. A NUL and the value may follow. */
    char key[];
};

struct selector_index_link {
    struct list link;
    struct selector_index_group *group;
    struct selector_index_entry *entry;
};

static struct str group_key(struct buf *b, istr ns, struct str key, const struct str *value)
{
    buf_clear(b);
    buf_append(b, &ns, sizeof ns);
    if (key.n) buf_append(b, key.p, key.n);
    if (value) buf_putc(b, 0);
    if (value && value->n) buf_append(b, value->p, value->n);
    return buf_str(b);
}

static struct selector_index_group *group_find(const struct selector_index *index, struct str key)
{
    return map_get(&index->groups, key.p, key.n);
}

static struct selector_index_group *group_find_or_make(struct selector_index *index, struct str key,
                                                       bool has_any_value)
{
    struct selector_index_group *g = group_find(index, key);
    if (g) return g;
    g = mem_zalloc(sizeof *g + key.n);
    list_init(&g->links);
    g->key_len = (uint32_t)key.n;
    g->has_any_value = has_any_value;
    memcpy(g->key, key.p, key.n);
    map_put(&index->groups, g->key, g->key_len, g);
    index->key_groups += has_any_value;
    return g;
}

void selector_index_remove(struct selector_index *index, struct selector_index_entry *entry)
{
    for (size_t i = 0; i < entry->link_count; i++) {
        struct selector_index_group *g = entry->links[i].group;
        list_remove(&entry->links[i].link);
        if (--g->count) continue;
        index->key_groups -= g->has_any_value;
        mem_free(map_del(&index->groups, g->key, g->key_len));
        if (!index->groups.count) map_free(&index->groups);
    }
    mem_free(entry->links);
    *entry = (struct selector_index_entry){0};
}

/* Returns the requirement whose groups have the fewest entries, or {0} if the selector requires no label. */
static struct required_key requirement_choose(const struct selector_index *index, istr ns,
                                              const struct selector *selector, struct buf *b)
{
    struct required_key r, best = {0};
    size_t fewest = SIZE_MAX;
    for (size_t at = 0; fewest && required_keys_next(selector, &at, &r);) {
        size_t count = 0;
        for (size_t i = 0; i < (r.count ? r.count : 1); i++) {
            const struct selector_index_group *g =
                group_find(index, group_key(b, ns, r.key, r.count ? &r.values[i] : NULL));
            if (g) count += g->count;
        }
        if (count < fewest) fewest = count, best = r;
    }
    return best;
}

void selector_index_put(struct selector_index *index, istr ns, const struct selector *selector,
                        struct selector_index_entry *entry)
{
    buf_auto struct buf b = BUF_INIT;
    selector_index_remove(index, entry);
    if (!selector) return;
    struct required_key r = requirement_choose(index, ns, selector, &b);
    entry->link_count = r.count ? r.count : 1;
    entry->links = mem_alloc(entry->link_count * sizeof *entry->links);
    for (size_t i = 0; i < entry->link_count; i++) {
        struct str key = group_key(&b, ns, r.key, r.count ? &r.values[i] : NULL);
        struct selector_index_group *g = group_find_or_make(index, key, r.key.n && !r.count);
        entry->links[i] = (struct selector_index_link){.group = g, .entry = entry};
        list_push(&g->links, &entry->links[i].link);
        g->count++;
    }
}

static void group_each(const struct selector_index *index, struct str key, selector_index_fn *fn,
                       void *ctx)
{
    struct selector_index_group *g = group_find(index, key);
    if (!g) return;
    list_each(it, &g->links) fn(ctx, container_of(it, struct selector_index_link, link)->entry);
}

void selector_index_each(const struct selector_index *index, istr ns, struct mp labels,
                         selector_index_fn *fn, void *ctx)
{
    if (!index->groups.count) return;
    buf_auto struct buf b = BUF_INIT;
    group_each(index, group_key(&b, ns, (struct str){0}, NULL), fn, ctx);
    for (struct mp_iter it = mp_items(labels); labels.type == MP_MAP && mp_iter_next(&it);) {
        struct str value = mp_str(it.value);
        group_each(index, group_key(&b, ns, it.key, &value), fn, ctx);
        if (index->key_groups) group_each(index, group_key(&b, ns, it.key, NULL), fn, ctx);
    }
}

void selector_index_each_changed(const struct selector_index *index, const struct object *before,
                                 const struct object *after, selector_index_fn *fn, void *ctx)
{
    if (!index->groups.count) return;
    istr ns = (after ? after : before)->id->ns;
    if (before && (!after || after->body != before->body))
        selector_index_each(index, ns, object_labels(before), fn, ctx);
    if (after) selector_index_each(index, ns, object_labels(after), fn, ctx);
}
