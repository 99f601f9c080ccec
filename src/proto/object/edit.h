/* Copies msgpack maps and documents while changing some of their fields. All other fields keep their bytes and their
 * order. These functions do no I/O. */
#pragma once

#include "proto/object/doc.h"

struct edit {
    const char *key;
    struct str value; /* The new encoded value. A NULL pointer removes the field. */
};
enum { EDITS_MAX = 16 };

/* Appends a copy of `map` with the edits applied. New fields go at the end. A value that is not a map is treated as an
 * empty map. */
void edit_map(struct mp map, const struct edit *edits, size_t count, struct buf *out);

/* Appends a copy of `map` in which the field at the dotted path is set to the encoded value, or is removed if value.p
 * is NULL. The keys on the path cannot contain dots. Missing maps along the path are created, and values along the path
 * that are not maps are replaced. */
void edit_put(struct buf *out, struct mp map, const char *path, struct str value);
/* Applies edit_put to a document, and returns a new reference to the result. */
struct doc *edit_doc(const struct doc *d, const char *path, struct str value);
