/* Decides which documents (bodies and statuses) in an object's history are old, and can therefore be erased. It does no
 * I/O.
 *
 * A document is old if the object no longer holds it. Documents that the fold derived from one another, such as a
 * status and the same status with a new condition, form a chain. A chain is kept or erased as a whole, because the
 * later documents cannot be computed without the first. Two chains that contain the same document are also kept or
 * erased together. */
#pragma once

#include "proto/object/object.h"

enum { PART_BODY, PART_STATUS, PARTS };

struct old_documents {
    /* An array of struct written, with every document in the object's history. */
    struct buf written;
    /* An array with one bool for each chain, which is true if the chain is kept. */
    struct buf chains;
    struct map kept;
    /* For each part, the index + 1 of the chain of the object's current document, or 0 if it has none. */
    int64_t chain[PARTS];
    struct digest last[PARTS];
};

/* Adds the object's next version, or NULL if the object was removed. Versions must be added in order. given[part] is
 * true if the event carried that part, and false if it was derived from the previous version. `stays` protects the
 * version from being erased. */
void old_documents_add(struct old_documents *o, const struct object *version,
                       const bool given[PARTS], bool stays);
/* Decides which documents are old. Call it after the last version has been added. `present` is the object's current
 * version, or NULL. */
void old_documents_decide(struct old_documents *o, const struct object *present);
/* Returns whether the document is old. Call old_documents_decide first. */
bool old_documents_is_old(const struct old_documents *o, const struct doc *d);
void old_documents_free(struct old_documents *o);
