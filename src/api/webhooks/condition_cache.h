/* A cache of the compiled matchConditions of webhooks, keyed by their source. A cache belongs to one thread. */
#pragma once

#include "base/map.h"
#include "kube/admission/policy/match_conditions.h"

enum { CONDITION_CACHE_MAX = 1024 };

/* A zeroed struct is an empty cache. */
struct condition_cache {
    struct map compiled;
};
/* Returns the cached result of match_conditions_compile for `list`. It is valid until the next call. */
const struct match_conditions *condition_cache_get(struct condition_cache *cache, struct mp list);
/* Frees all entries. The cache can be used again afterwards. */
void condition_cache_clear(struct condition_cache *cache);
