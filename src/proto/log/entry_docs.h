/* The documents of an entry that is being read. Each is validated and created at most once. */
#pragma once

#include "proto/log/entry_bases.h"

struct entry_doc {
    struct listed_doc listed;
    bool is_valid;
    /* A whole document is copied only when an event needs it, on the thread that folds and later frees it. */
    struct doc *made;
};

struct entry_docs {
    struct entry_doc *items;
    uint32_t count;
    struct delta_resolver *resolver;
    uint64_t revision;   /* The entry's first revision, for error messages. */
    struct buf joined;   /* The most recently joined split status. */
    size_t joined_bytes; /* The total size of all statuses joined so far. */
};

/* Reads the list at the cursor into a zeroed struct, without validating the documents. */
MUST_CHECK int entry_docs_read(struct entry_docs *docs, struct mp_cursor *at,
                               const struct entry_head *head, struct error *err);
/* Validates every document except the deltas, whose results would fill the memory of a thread that reads ahead. */
MUST_CHECK int entry_docs_validate(struct entry_docs *docs, struct error *err);
/* Stores a borrowed pointer to a document, which must not be a form. Returns 0, an error, or DELTA_LEFT_OUT. */
MUST_CHECK int entry_docs_get(struct entry_docs *docs, uint32_t number, struct doc **out,
                              struct error *err);
void entry_docs_free(struct entry_docs *docs);
