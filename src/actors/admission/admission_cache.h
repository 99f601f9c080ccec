/* Caches the admission results of new pods, so that pods with the same spec are admitted only once in each namespace.
 * The cache has a size limit and is cleared when it is full. */
#pragma once

#include "proto/object/doc.h"

/* An admitted body and its initial status. */
struct admitted_pod {
    struct doc *body, *status;
};

enum { ADMISSION_RECENT = 64 };

struct admission_cache {
    struct map namespaces; /* Maps a namespace to its results for reduced bodies (pod_input.h). */
    size_t count, bytes;
    /* The results for whole bodies, found by their address. A controller sends the same document for all pods of a
     * template, so a match by address avoids reducing and hashing it. */
    struct recent_admission {
        istr ns;
        struct doc *given;
        struct admitted_pod result;
    } recent[ADMISSION_RECENT];
};

/* The find functions return false if the result is not cached. Otherwise they store new references in *out. */
bool admission_cache_find(const struct admission_cache *c, istr ns, const struct digest *key,
                          struct admitted_pod *out);
void admission_cache_keep(struct admission_cache *c, istr ns, const struct digest *key,
                          struct admitted_pod result);
bool admission_cache_find_recent(const struct admission_cache *c, istr ns, const struct doc *given,
                                 struct admitted_pod *out);
void admission_cache_keep_recent(struct admission_cache *c, istr ns, struct doc *given,
                                 struct admitted_pod result);
void admission_cache_drop_namespace(struct admission_cache *c, istr ns);
void admission_cache_clear(struct admission_cache *c);
void admission_cache_free(struct admission_cache *c);
