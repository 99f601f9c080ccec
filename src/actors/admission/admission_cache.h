/* Caches the admission results of pod bodies per namespace, so that the pods of one template are admitted only once.
 * The cache has a size limit and is cleared when it is full. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ADMISSION_CACHE_H
#define LOGSHIP_ACTORS_ADMISSION_ADMISSION_CACHE_H

#include "proto/object/doc.h"

struct admission_cache {
    struct map namespaces; /* Maps a namespace to its cached results. */
    size_t count;
};

/* Looks up the result for the submitted body `given`. If it is cached, returns true and stores new references in *body
 * and *status. */
bool admission_cache_find(const struct admission_cache *c, istr ns, const struct doc *given,
                          struct doc **body, struct doc **status);
void admission_cache_keep(struct admission_cache *c, istr ns, struct doc *given, struct doc *body,
                          struct doc *status);
void admission_cache_drop_namespace(struct admission_cache *c, istr ns);
void admission_cache_clear(struct admission_cache *c);
void admission_cache_free(struct admission_cache *c);

#endif
