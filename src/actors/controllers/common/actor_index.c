#include "actors/controllers/common/actor_index.h"

#include "base/hash.h"
#include "base/mem.h"

#include <stdlib.h>

struct actor_group {
    struct hash_set actors;
    char key[];
};

struct actor *actor_of(struct world *w, const struct object *o)
{
    return world_actor(w, o->id->kind, o->id->ns, object_name(o));
}

static uint64_t address_hash(const void *item)
{
    uintptr_t address = (uintptr_t)item;
    return hash_bytes(&address, sizeof address);
}

static bool address_is(const void *item, const void *key)
{
    return item == key;
}

static struct actor_group *actor_group_new(struct actor_index *index, struct str key)
{
    struct actor_group *g = mem_zalloc(sizeof *g + key.n);
    g->actors.hash = address_hash;
    memcpy(g->key, key.p, key.n);
    map_put(&index->groups, g->key, key.n, g);
    return g;
}

static void actor_group_free(struct actor_group *g)
{
    hash_set_free(&g->actors);
    mem_free(g);
}

bool actor_index_update(struct actor_index *index, struct str key, struct actor *a, int sign)
{
    uint64_t hash = address_hash(a);
    struct actor_group *g = map_get(&index->groups, key.p, key.n);
    bool present = g && hash_set_find(&g->actors, hash, address_is, a);
    if (sign > 0) {
        if (!g) g = actor_group_new(index, key);
        if (!present) hash_set_add(&g->actors, hash, a);
        return !present;
    }
    if (!present) return false;
    hash_set_remove(&g->actors, hash, a);
    if (!g->actors.count) actor_group_free(map_del(&index->groups, key.p, key.n));
    return true;
}

size_t actor_index_count(const struct actor_index *index, struct str key)
{
    const struct actor_group *g = map_get(&index->groups, key.p, key.n);
    return g ? g->actors.count : 0;
}

void actor_index_collect(const struct actor_index *index, struct str key, struct actor_list *out)
{
    struct actor *a;
    const struct actor_group *g = map_get(&index->groups, key.p, key.n);
    for (size_t i = 0; g && (a = hash_set_next(&g->actors, &i));) {
        if (out->count == out->cap) {
            out->cap = 2 * out->cap + g->actors.count;
            out->items = mem_resize(out->items, out->cap * sizeof(struct actor *));
        }
        out->items[out->count++] = a;
    }
}

void actor_index_clear(struct actor_index *index)
{
    struct actor_group *g;
    for (size_t i = 0; (g = map_next(&index->groups, &i));) actor_group_free(g);
    map_free(&index->groups);
}

static int by_namespace_and_name(const void *a, const void *b)
{
    const struct actor *x = *(struct actor *const *)a, *y = *(struct actor *const *)b;
    int order = x->ns == y->ns ? 0 : str_cmp(istr_str(x->ns), istr_str(y->ns));
    return order ? order : str_cmp(actor_name(x), actor_name(y));
}

void actor_list_sort(struct actor_list *list)
{
    if (list->count) qsort(list->items, list->count, sizeof(struct actor *), by_namespace_and_name);
}

void actor_list_free(struct actor_list *list)
{
    mem_free(list->items);
    *list = (struct actor_list){0};
}
