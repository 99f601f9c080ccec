/* The JSON of a whole object, mostly from cached text.
 *
 * Many objects share one body or status (proto/object/doc.h). The JSON of these documents is cached
 * for each thread, under the document's address, so that an event about one of ten thousand equal
 * pods only costs its names and numbers. A cache entry holds a reference to its document, until
 * another document needs the entry. */
#ifndef LOGSHIP_API_ENCODING_RENDER_H
#define LOGSHIP_API_ENCODING_RENDER_H

#include "proto/object/object.h"

/* Appends {"apiVersion":..,"kind":..,"metadata":..,...} with the values that object_put_doc gives;
 * `bare`: without apiVersion and kind. A Secret must have been opened (seal.h). */
void render_object(const struct object *o, const struct kind_version *version, bool bare,
                   struct buf *json);
/* Only the metadata object. */
void render_metadata(const struct object *o, struct buf *json);
/* Empties the cache of this thread. */
void render_forget(void);

#endif
