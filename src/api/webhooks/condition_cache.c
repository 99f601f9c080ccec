#include "api/webhooks/condition_cache.h"

#include "base/mem.h"

#include <string.h>

struct cached_conditions {
    struct match_conditions *compiled;
    char list[]; /* The msgpack of the conditions, which is the map key. */
};

void condition_cache_clear(struct condition_cache *cache)
{
    struct cached_conditions *c;
    for (size_t i = 0; (c = map_next(&cache->compiled, &i));) {
        match_conditions_free(c->compiled);
        mem_free(c);
    }
    map_free(&cache->compiled);
    *cache = (struct condition_cache){0};
}

const struct match_conditions *condition_cache_get(struct condition_cache *cache, struct mp list)
{
    struct cached_conditions *c = map_get(&cache->compiled, list.raw.p, list.raw.n);
    if (c) return c->compiled;
    /* A full cache holds mostly conditions of changed or deleted webhooks, so it is simply cleared. Those still in use
     * are soon compiled again. */
    if (cache->compiled.count >= CONDITION_CACHE_MAX) condition_cache_clear(cache);
    c = mem_alloc(sizeof *c + list.raw.n);
    c->compiled = match_conditions_compile(list, NULL);
    memcpy(c->list, list.raw.p, list.raw.n);
    map_put(&cache->compiled, c->list, list.raw.n, c);
    return c->compiled;
}
