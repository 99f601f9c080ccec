/* Renders a whole object as JSON, mostly from cached text.
 *
 * Many objects share one body or status (proto/object/doc.h). Each thread caches the JSON of these documents, keyed by
 * the document's address. Rendering one of ten thousand identical pods therefore only requires formatting its own names
 * and numbers. A cache entry holds a reference to its document until another document replaces it. */
#pragma once

#include "proto/object/object.h"

/* Appends the object as JSON, with the same values that object_put_doc produces. If `bare` is set, apiVersion and kind
 * are omitted. A Secret must have been decrypted first (seal.h). */
void render_object(const struct object *o, const struct kind_version *version, bool bare,
                   struct buf *json);
/* Appends only the object's metadata, as a JSON object. */
void render_metadata(const struct object *o, struct buf *json);
/* Empties the calling thread's cache. */
void render_forget(void);
