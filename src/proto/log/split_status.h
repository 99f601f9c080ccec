/* Saves space in a log entry by splitting pod statuses as they are split in memory (object_status.h). A status becomes
 * a form, which is a template that pods share, and the pod's own values. The entry's list of documents (event.h) then
 * has two more kinds of elements:
 *
 *   [index of the form, bin]   A status. The bin holds the pod's own values as consecutive encoded strings.
 *   [bin]                      A form. It alternates between pieces of the status (bin) and the indexes of the
 *                              values that go between them. Forms come last, and no event refers to them.
 *
 * An entry contains all the forms that it needs, so it can be read without any other entry. A status is split only if
 * another status in the entry has the same form. */
#pragma once

#include "proto/object/doc.h"

/* The limit on the total size of an entry's split statuses after they are joined. Without it, a small entry could
 * demand any amount of memory. */
enum { SPLIT_STATUS_BYTES_MAX = 16 << 20 };

/* Appends an entry's list of documents. `statuses` holds the indexes of the documents that may be split, in ascending
 * order. A document whose element of `deltas` is not empty is written as that element. */
void split_status_put_docs(struct doc *const *docs, const struct str *deltas, uint32_t count,
                           const uint32_t *statuses, uint32_t status_count, struct buf *out);

/* Joins a form and a pod's own values, and appends the resulting status. Any input is accepted, so the result is not
 * necessarily a valid document. Returns false if the parts do not match, or if `out` would grow beyond `most` bytes. */
bool split_status_join(struct str form, struct str own, size_t most, struct buf *out);
