#include "actors/controllers/common/sorted_index.h"

#include "actors/controllers/common/actor_index.h"
#include "base/hash.h"
#include "base/mem.h"

struct sorted_position {
    struct str key, ns, name;
};

static struct str sorted_entry_key(const struct sorted_entry *e)
{
    return (struct str){e->key, e->key_len};
}

static int sorted_by_position(const void *position, const struct tree_node *node)
{
    const struct sorted_position *p = position;
    const struct sorted_entry *e = container_of(node, struct sorted_entry, node);
    int order = str_cmp(p->key, sorted_entry_key(e));
    if (!order) order = str_cmp(p->ns, istr_str(e->actor->ns));
    return order ? order : str_cmp(p->name, actor_name(e->actor));
}

static void sorted_entry_free(struct sorted_index *index, struct tree_node *node)
{
    tree_remove(&index->entries, node);
    mem_free(container_of(node, struct sorted_entry, node));
}

bool sorted_index_update(struct sorted_index *index, struct world *w, struct str key,
                         const struct object *o, int sign)
{
    struct sorted_position p = {key, istr_str(o->id->ns), object_name(o)};
    index->entries.compare = sorted_by_position;
    struct tree_node *node = tree_find(&index->entries, &p);
    if ((node != NULL) == (sign > 0)) return false;
    if (node) {
        sorted_entry_free(index, node);
        return true;
    }
    struct sorted_entry *e = mem_zalloc(sizeof *e + key.n);
    e->actor = actor_of(w, o);
    e->key_len = (uint32_t)key.n;
    memcpy(e->key, key.p, key.n);
    uint64_t priority = hash_bytes(key.p, key.n) ^ hash_bytes(&o->id->uid, sizeof o->id->uid);
    tree_insert(&index->entries, &p, &e->node, (uint32_t)priority);
    return true;
}

static const struct sorted_entry *sorted_entry_with_key(const struct tree_node *node,
                                                        struct str key)
{
    const struct sorted_entry *e = node ? container_of(node, struct sorted_entry, node) : NULL;
    return e && str_eq(sorted_entry_key(e), key) ? e : NULL;
}

const struct sorted_entry *sorted_index_first(const struct sorted_index *index, struct str key,
                                              const struct world_cursor *cursor)
{
    struct sorted_position p = {key, STR(""), STR("")};
    if (cursor && cursor->name_len)
        p = (struct sorted_position){key, istr_str(cursor->ns), {cursor->name, cursor->name_len}};
    const struct tree_node *node = tree_ceiling(&index->entries, &p);
    return sorted_entry_with_key(node && sorted_by_position(&p, node) == 0 ? tree_next(node) : node,
                                 key);
}

const struct sorted_entry *sorted_index_next(const struct sorted_entry *e)
{
    return sorted_entry_with_key(tree_next(&e->node), sorted_entry_key(e));
}

void sorted_index_queue(const struct sorted_index *index, struct str key, struct work_queue *q,
                        uint64_t cause)
{
    for (const struct sorted_entry *e = sorted_index_first(index, key, NULL); e;
         e = sorted_index_next(e))
        work_queue_add(q, e->actor->kind, e->actor->ns, actor_name(e->actor), cause);
}

void sorted_index_clear(struct sorted_index *index)
{
    while (index->entries.root) sorted_entry_free(index, tree_first(&index->entries));
}
