/* The compiled matchConditions of webhooks, by their text. Belongs to one thread. */
#ifndef LOGSHIP_API_WEBHOOKS_CONDITION_CACHE_H
#define LOGSHIP_API_WEBHOOKS_CONDITION_CACHE_H

#include "base/map.h"
#include "kube/admission/policy/match_conditions.h"

enum { CONDITION_CACHE_MAX = 1024 };

/* {0} is an empty one. */
struct condition_cache {
    struct map compiled;
};
/* Returns the result of match_conditions_compile, which is valid until the next call. */
const struct match_conditions *condition_cache_get(struct condition_cache *cache, struct mp list);
/* Frees all that it holds. It can be used again afterwards. */
void condition_cache_clear(struct condition_cache *cache);

#endif
