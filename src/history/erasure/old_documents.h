/* Which documents of an object are old. Pure.
 *
 * A document is old if the object does not hold it any more. Those that the fold made from one another, such as a
 * status and the same with a new condition, stay or go together: without the first the others cannot be made.
 * So does a document that was written twice. */
#ifndef LOGSHIP_HISTORY_ERASURE_OLD_DOCUMENTS_H
#define LOGSHIP_HISTORY_ERASURE_OLD_DOCUMENTS_H

#include "proto/object/object.h"

enum { PART_BODY, PART_STATUS, PARTS };

struct old_documents {
    struct buf written; /* struct written: all documents */
    struct buf chains;  /* bool: does the chain stay? */
    struct map kept;
    int64_t chain[PARTS]; /* of the object's document now, + 1; 0: it has none */
    struct digest last[PARTS];
};

/* The object's next version, in order; NULL: it was removed. given: the event brought this part, else it was made from
 * the one before. stays: it is not to be erased. */
void old_documents_add(struct old_documents *o, const struct object *version,
                       const bool given[PARTS], bool stays);
/* After the last one. `present`: what the object holds now, or NULL. */
void old_documents_decide(struct old_documents *o, const struct object *present);
bool old_documents_have(const struct old_documents *o, const struct doc *d);
void old_documents_free(struct old_documents *o);

#endif
