#include "kube/devices/cache.h"

struct cache_entry {
    struct list link;
    struct digest key;
    size_t size;
    alignas(max_align_t) char value[];
};

void device_cache_init(struct device_cache *c, size_t size_max, void (*release)(void *value))
{
    *c = (struct device_cache){.size_max = size_max, .release = release};
    list_init(&c->by_use);
}

static bool cache_drop_oldest(struct device_cache *c)
{
    struct list *oldest = list_shift(&c->by_use);
    if (!oldest) return false;
    struct cache_entry *e = container_of(oldest, struct cache_entry, link);
    map_del(&c->by_key, &e->key, sizeof e->key);
    c->size -= e->size;
    if (c->release) c->release(e->value);
    mem_free(e);
    return true;
}

void device_cache_free(struct device_cache *c)
{
    while (cache_drop_oldest(c)) continue;
    map_free(&c->by_key);
}

void *device_cache_find(struct device_cache *c, const struct digest *key)
{
    struct cache_entry *e = map_get(&c->by_key, key, sizeof *key);
    if (!e) return NULL;
    list_remove(&e->link);
    list_push(&c->by_use, &e->link);
    return e->value;
}

void *device_cache_add(struct device_cache *c, const struct digest *key, size_t size)
{
    while (c->size + size > c->size_max && cache_drop_oldest(c)) continue;
    struct cache_entry *e = mem_zalloc(sizeof *e + size);
    e->key = *key;
    e->size = size;
    c->size += size;
    list_push(&c->by_use, &e->link);
    map_put(&c->by_key, &e->key, sizeof e->key, e);
    return e->value;
}

struct digest device_cache_key(const char *role, struct str bytes)
{
    const struct digest_part parts[] = {{role, strlen(role) + 1}, {str_not_null(bytes.p), bytes.n}};
    return digest_of_parts(parts, COUNT_OF(parts));
}
