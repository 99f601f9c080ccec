/* Statuses of pods in an entry, split as in memory (object_status.h). The list of documents (event.h) then has:
 *
 *   [number of the form, bin]   a status: its own values, which are encoded texts, one behind the other
 *   [bin]                       a form: in turn pieces of the status (bin), and the numbers of the values between
 *                               them. Forms come last, and no event names them
 *
 * An entry has the forms that it needs, so it can be read without any other. A status is split only if another one
 * in the entry has the same form. */
#ifndef LOGSHIP_PROTO_LOG_SPLIT_STATUS_H
#define LOGSHIP_PROTO_LOG_SPLIT_STATUS_H

#include "proto/object/doc.h"

/* Of all statuses of an entry, joined. Without a limit a small entry could ask for any amount of memory. */
enum { SPLIT_STATUS_BYTES_MAX = 16 << 20 };

/* Appends the list of documents. `statuses`: the numbers of those that may be split, ascending. */
void split_status_put_docs(struct doc *const *docs, uint32_t count, const uint32_t *statuses,
                           uint32_t status_count, struct buf *out);

/* An element of the list. */
struct listed_doc {
    enum { LISTED_WHOLE, LISTED_SPLIT, LISTED_FORM } type;
    uint32_t form;    /* of a split one */
    struct str bytes; /* the document, the own values or the form */
};
bool listed_doc_read(struct mp_cursor *c, struct listed_doc *out);
/* Appends the status. Takes any bytes, so what comes out may be no document. False: the parts do not fit together, or
 * `out` would be longer than `most`. */
bool split_status_join(struct str form, struct str own, size_t most, struct buf *out);

#endif
