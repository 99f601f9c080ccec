/* Callers: which client stands behind a change, beside the user under whose name it was made.
 *
 * A caller is a document that the API makes of a request (api/auth/caller.h):
 *
 *   verb, subresource       what was asked for: "patch", "scale"
 *   user, groups            who was authenticated
 *   actingGroups            the groups of the user that it acted as, if any (kubectl --as)
 *   credential              "X509SHA256=...", "JTI=...": never the secret itself
 *   address, agent          where the request came from, and by which program
 *
 * Thousands of entries have the same caller, so only the first of them holds the document. It is
 * known by a revision: caller k of the entry that begins with revision r is r + k. Later entries say
 * how far back that is, at most CALLER_DISTANCE_MAX; then the document is written again.
 *
 *   callers = [document or distance ...]     the last element of an entry, see event.h */
#ifndef LOGSHIP_PROTO_LOG_CALLERS_H
#define LOGSHIP_PROTO_LOG_CALLERS_H

#include "base/map.h"
#include "proto/object/doc.h"

enum { CALLER_DISTANCE_MAX = UINT16_MAX };

/* What the committed entries of this leader hold. Forget it when an entry may not be committed. */
struct callers_known {
    struct map by_digest;
};
void callers_forget(struct callers_known *known);

/* The callers of one entry that is being written. */
struct caller_list {
    struct buf docs; /* struct doc *, references */
    struct map numbers;
    uint32_t count;
    size_t bytes; /* of all documents */
};
uint32_t caller_list_add(struct caller_list *list, struct doc *caller); /* returns its number */
/* Appends the encoded list; `known` may be NULL. */
void caller_list_write(const struct caller_list *list, uint64_t first_revision,
                       struct callers_known *known, struct buf *out);
void caller_list_clear(struct caller_list *list);

/* The callers of an entry that is read. */
struct caller {
    uint64_t revision; /* by which it is known; 0: the change has none */
    struct mp doc;     /* MP_END: an earlier entry holds it */
};
struct caller_table {
    struct caller *callers;
    uint32_t count;
};
/* Reads the list at the cursor; false: it is damaged. */
bool caller_table_read(struct caller_table *table, struct mp_cursor *at, uint64_t first_revision);
void caller_table_free(struct caller_table *table);

#endif
