#include "history/replay/caller_finder.h"

#include "base/mem.h"
#include "history/replay/kept_past.h"

enum { FOUND_MAX = 1024 };

struct found_caller {
    uint64_t revision;
    struct doc *doc; /* The caller document, or NULL if it cannot be found. */
};

void caller_finder_clear(struct caller_finder *f)
{
    struct found_caller *c;
    for (size_t i = 0; (c = map_next(&f->found, &i));) {
        doc_unref(c->doc);
        mem_free(c);
    }
    map_free(&f->found);
    f->found = (struct map){0};
}

/* Reads a caller from the base keyframe, because the entry that held it was dropped. */
static int read_kept_caller(struct store *s, uint64_t revision, struct doc **out)
{
    struct kept_past kept;
    struct mp caller;
    uint64_t at = 0;
    int rc = kept_past_open(&kept, s, NULL);
    while (!rc && at < revision) rc = kept_past_next_caller(&kept, &at, &caller, NULL);
    if (!rc && at == revision) *out = doc_new(caller.raw.p, caller.raw.n);
    kept_past_close(&kept);
    return rc;
}

static int read_caller(struct store *s, uint64_t revision, struct doc **out)
{
    struct store_cursor *cursor;
    struct record record;
    uint64_t index;
    int rc = store_find_revision(s, revision, &index, NULL);
    if (!rc) rc = store_cursor_open(s, index, &cursor, NULL);
    if (rc) return rc;
    if (!(rc = store_cursor_next(cursor, &record, NULL))) {
        struct mp caller = entry_caller(record.payload, revision);
        if (caller.type == MP_MAP) *out = doc_new(caller.raw.p, caller.raw.n);
        if (record.first_revision > revision) rc = read_kept_caller(s, revision, out);
    }
    store_cursor_close(cursor);
    return rc;
}

struct mp caller_find(struct caller_finder *f, const struct txn *txn)
{
    uint64_t revision = txn->caller.revision;
    if (!revision || txn->caller.doc.type == MP_MAP) return txn->caller.doc;
    struct found_caller *c = map_get(&f->found, &revision, sizeof revision);
    if (!c) {
        struct doc *doc = NULL;
        int rc = read_caller(f->store, revision, &doc);
        if (rc && rc != E_NOTFOUND && rc != E_GONE && rc != E_CORRUPT) {
            f->read_error = rc;
            return (struct mp){0};
        }
        if (f->found.count >= FOUND_MAX) caller_finder_clear(f);
        c = mem_new(struct found_caller);
        *c = (struct found_caller){revision, doc};
        map_put(&f->found, &c->revision, sizeof c->revision, c);
    }
    return doc_root(c->doc);
}
