/* Caches the JSON of the parts that pod bodies share (doc_split.h). Each thread has its own cache, which is cleared
 * when it reaches its size limit. */
#pragma once

#include "proto/object/doc.h"

/* Appends the JSON of the part. */
void part_json_put(struct doc *part, struct buf *out);
/* Clears this thread's cache, which releases its references to the parts. */
void part_json_forget(void);
