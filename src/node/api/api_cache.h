/* Recent responses to GET requests, so that all pods of a node share one request for an object that they poll. Any
 * thread may use the cache. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

/* No response is kept for longer than this. */
enum { API_CACHE_MS = 30 * 1000 };

struct api_cache;
struct api_cache *api_cache_new(void);
void api_cache_free(struct api_cache *c);

struct api_cached {
    /* Both times are monotonic. The age counts from the answer, because a call that times out can take as long as
     * API_CACHE_MS. */
    uint64_t asked_ms, answered_ms;
    int rc; /* The result of the call, which `err` describes unless it is 0. */
    struct error err;
};
/* Returns false if there is no recent response. Otherwise it appends the body. */
bool api_cache_find(struct api_cache *c, const char *path, uint64_t now_ms, struct api_cached *out,
                    struct buf *body);
/* Keeps the response, unless that of a later request has already arrived. */
void api_cache_keep(struct api_cache *c, const char *path, const struct api_cached *response,
                    struct str body);
