/* A caller identifies the client that made a change, in addition to the user in whose name the change was made.
 *
 * It is a document that the API server builds from the request (api/auth/caller.h):
 *
 *   verb, subresource       the requested operation, such as "patch" and "scale"
 *   user, groups            the authenticated identity
 *   actingGroups            the groups of the impersonated user, if any (kubectl --as)
 *   credential              "X509SHA256=..." or "JTI=...", but never the secret itself
 *   address, agent          the source address of the request, and the program that sent it
 *
 * Thousands of log entries can have the same caller, so only the first of them holds the document. A caller is
 * identified by a revision: caller k of the entry whose first revision is r has the revision r + k. Later entries store
 * only the distance back to that revision. Once the distance would exceed CALLER_DISTANCE_MAX, the document is written
 * again.
 *
 *   callers = [document or distance ...]     an optional element near the end of an entry; see event.h */
#pragma once

#include "base/map.h"
#include "proto/object/doc.h"

enum { CALLER_DISTANCE_MAX = UINT16_MAX };

/* The callers whose documents this leader has already written to the log. Call callers_forget whenever an entry might
 * not have been committed, so that later entries do not refer to it. */
struct callers_known {
    struct map by_digest;
};
void callers_forget(struct callers_known *known);

/* The callers of one entry that is being written. */
struct caller_list {
    struct buf docs; /* An array of struct doc *, with a reference to each. */
    struct map numbers;
    uint32_t count;
    size_t bytes; /* The total size of the documents. */
};
/* Adds the caller unless an equal one is already in the list, and returns its index. */
uint32_t caller_list_add(struct caller_list *list, struct doc *caller);
/* Appends the encoded list. Callers that are in `known` are written as distances, and new ones are added to it. If
 * `known` is NULL, every document is written in full. */
void caller_list_write(const struct caller_list *list, uint64_t first_revision,
                       struct callers_known *known, struct buf *out);
void caller_list_clear(struct caller_list *list);

/* One caller of a log entry that is being read. */
struct caller {
    /* The revision that identifies the caller, or 0 if the change has no caller. */
    uint64_t revision;
    /* The caller's document. Its type is MP_END if an earlier entry holds the document. */
    struct mp doc;
};
struct caller_table {
    struct caller *callers;
    uint32_t count;
};
/* Reads an entry's list of callers at the cursor. Returns false if the list is damaged. */
MUST_CHECK bool caller_table_read(struct caller_table *table, struct mp_cursor *at,
                                  uint64_t first_revision);
void caller_table_free(struct caller_table *table);
