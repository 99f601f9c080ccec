/* A cache for clients that create pods one by one from the same template. Their requests differ only in the pod's name,
 * or not at all if the name is generated. The results of the last few requests are kept, so that an equal request costs
 * a comparison instead of parsing, validation and defaulting.
 *
 * managedFields contain the time of the write in seconds, so only requests within the same second are equal. The cache
 * does no I/O and belongs to one thread. */
#pragma once

#include "proto/object/object.h"

/* The cache key, which is everything that the result of a request depends on. */
struct pod_request {
    struct str target;  /* The path and the query parameters. */
    struct str manager; /* The name of the field manager. */
    struct str body;    /* The JSON request body. */
    istr user;
    int64_t now_s;
};

struct equal_pods;
struct equal_pods *equal_pods_new(void);
void equal_pods_forget(struct equal_pods *e);
void equal_pods_free(struct equal_pods *e);

/* Looks up the object to store for this request, and returns false on a cache miss. The caller owns the document
 * references in `out`. The name points into the request's body; the other strings point into `e` and are valid until
 * the next call. */
bool equal_pods_find(struct equal_pods *e, const struct pod_request *r, struct object_parts *out);
/* Returns the number of cache hits. */
uint64_t equal_pods_hits(const struct equal_pods *e);
/* Caches the result of a valid request, unless the body is too large or the pod's name cannot be located unambiguously
 * in it. */
void equal_pods_keep(struct equal_pods *e, const struct pod_request *r,
                     const struct object_parts *made);
