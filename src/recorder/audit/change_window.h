/* The changes in one period of a recording, by object, in the form that the matcher needs. */
#pragma once

#include "history/replay/attributions.h"
#include "history/replay/caller_finder.h"
#include "recorder/audit/match.h"

struct changed_object {
    uint64_t key; /* The result of audit_object_key. */
    const struct kind *kind;
    istr ns;
    struct seen_change *changes;
    uint32_t count, cap;
    /* While the object is pending, the source's time from which its changes must be matched again. */
    int64_t pending_from_ms;
    /* What the last body showed: a hash of its managedFields, their newest time, and its finalizers. */
    uint64_t managed_fields;
    int64_t newest_stamp_ms;
    bool has_finalizers, has_no_finalizers;
    char name[];
};

enum { OFFSET_SAMPLES = 16 };

struct change_window { /* Set the members up to `ctx`, and zero the rest. */
    struct caller_finder *callers;
    struct attributions *attributions;
    /* If this is not NULL, it is called for each change and for each audit Event that is read. */
    void (*noticed)(void *ctx, int64_t time_ms, const struct txn *txn);
    void *ctx;
    struct log_documents documents;
    struct map objects, pending;
    size_t count;
    uint64_t next_index;
    int64_t offsets_ms[OFFSET_SAMPLES];
    uint64_t offset_count;
};

/* Reads the entries up to `to_ms`, and makes their objects pending. The first call starts at `from_ms`, and later ones
 * continue. `now_ms` is a monotonic time. */
MUST_CHECK int change_window_read(struct change_window *w, int64_t from_ms, int64_t to_ms,
                                  uint64_t now_ms, struct error *err);
void change_window_mark(struct change_window *w, struct changed_object *o, int64_t source_ms);
/* Forgets the changes before this time. */
void change_window_trim(struct change_window *w, int64_t time_ms);
void change_window_free(struct change_window *w);

const char *grade_name(enum grade grade);
