#include "history/verify/compare.h"

#include "base/search.h"
#include "raft/wire/wire.h"

#include <stdlib.h>
#include <strings.h>

/* Compares the chains at the first entry from *entry to `end` that is undamaged in both logs. Returns E_NOTFOUND if
 * there is none. */
static int chains_at(struct store *a, struct store *b, uint64_t *entry, uint64_t end, bool *same,
                     struct error *err)
{
    for (; *entry <= end; ++*entry) {
        struct digest x, y;
        int rc = store_chain_at(a, *entry, &x, err);
        if (!rc) rc = store_chain_at(b, *entry, &y, err);
        if (rc == E_CORRUPT) continue;
        if (!rc) *same = digest_equal(&x, &y);
        return rc;
    }
    return E_NOTFOUND;
}

/* Finds the first entry in [low, high] at which the chains differ, or 0 if there is none. */
static int first_difference(struct store *a, struct store *b, uint64_t low, uint64_t high,
                            uint64_t *out, struct error *err)
{
    uint64_t end = high + 1;
    *out = 0;
    while (low < end) {
        uint64_t middle = low + (end - low) / 2, at = middle;
        bool same = false;
        int rc = chains_at(a, b, &at, end - 1, &same, err);
        if (rc && rc != E_NOTFOUND) return rc;
        if (same) {
            low = at + 1;
            continue;
        }
        if (!rc) *out = at;
        end = middle;
    }
    return 0;
}

/* A sequential reader of one log. After a damaged entry, it resumes at the next one. */
struct side {
    struct store *s;
    struct store_cursor *cursor;
    struct record record;
};

static int side_read(struct side *side, uint64_t entry, struct error *err)
{
    int rc = side->cursor ? 0 : store_cursor_open(side->s, entry, &side->cursor, err);
    if (!rc) rc = store_cursor_next(side->cursor, &side->record, err);
    if (!rc) return 0;
    store_cursor_close(side->cursor);
    side->cursor = NULL;
    return rc;
}

static bool records_equal(const struct record *a, const struct record *b)
{
    return a->term == b->term && a->type == b->type && str_eq(a->payload, b->payload);
}

static int last_difference(struct side sides[2], uint64_t end, struct log_difference *d,
                           struct error *err)
{
    for (uint64_t i = d->first; i <= end; i++) {
        int a = side_read(&sides[0], i, err), b = side_read(&sides[1], i, err);
        if ((a && a != E_CORRUPT) || (b && b != E_CORRUPT)) return a && a != E_CORRUPT ? a : b;
        if (!a && !b && !records_equal(&sides[0].record, &sides[1].record)) d->last = i;
    }
    return 0;
}

/* Classifies the first difference and sets d->last. Different terms mean that the logs diverged at a leader change.
 * Each term has one leader, so entries with the same index and term differ only if someone modified one of them. */
static int difference_explain(struct side sides[2], uint64_t end, struct log_difference *d,
                              struct error *err)
{
    uint64_t a = store_committed_get(sides[0].s), b = store_committed_get(sides[1].s);
    d->last = d->first;
    int rc = side_read(&sides[0], d->first, err);
    if (!rc) rc = side_read(&sides[1], d->first, err);
    if (rc) return rc;
    const struct record *x = &sides[0].record, *y = &sides[1].record;
    d->terms_differ = x->term != y->term;
    if (d->terms_differ) {
        d->restored = x->type == RECORD_REPLACEMENT || y->type == RECORD_REPLACEMENT;
        d->uncommitted = d->first > (a < b ? a : b);
        d->last = end;
        return 0;
    }
    for (int i = 0; i < 2; i++) {
        store_cursor_close(sides[i].cursor);
        sides[i].cursor = NULL;
    }
    return last_difference(sides, end, d, err);
}

int logs_compare(struct store *a, struct store *b, struct log_difference *out, struct error *err)
{
    const struct log_bounds x = store_bounds(a), y = store_bounds(b);
    struct log_difference d = {0};
    struct side sides[2] = {{.s = a}, {.s = b}};
    uint64_t low = x.first_index > y.first_index ? x.first_index : y.first_index,
             high = x.last_index < y.last_index ? x.last_index : y.last_index;
    int rc = first_difference(a, b, low, high, &d.first, err);
    if (!rc && d.first) rc = difference_explain(sides, high, &d, err);
    for (int i = 0; i < 2; i++) store_cursor_close(sides[i].cursor);
    if (!rc) *out = d;
    return rc;
}

static int anchor_order(const void *a, const void *b)
{
    const struct chain_head *x = a, *y = b;
    return (x->entry > y->entry) - (x->entry < y->entry);
}

static bool head_same(const struct chain_head *a, const struct chain_head *b)
{
    return a->term == b->term && a->revision == b->revision && digest_equal(&a->chain, &b->chain);
}

static bool anchor_is_dropped(const struct chain_head *anchor, head_source *source, void *ctx)
{
    struct chain_head now;
    struct error why = {0};
    return source(ctx, anchor->entry, &now, &why) == HEAD_DROPPED;
}

/* Counts the leading anchors that are in dropped history. It uses binary search, because each lookup of a dropped entry
 * reads a keyframe. */
static size_t count_dropped(const struct chain_head *anchors, size_t n, head_source *source,
                            void *ctx)
{
    if (!n || !anchor_is_dropped(anchors, source, ctx)) return 0;
    return 1 + search_partition(i, n - 1, anchor_is_dropped(&anchors[i + 1], source, ctx));
}

int anchors_compare(struct chain_head *anchors, size_t n, const char *cluster, head_source *source,
                    void *ctx, struct anchors_result *out, struct error *err)
{
    struct anchors_result r = {.count = n};
    qsort(anchors, n, sizeof *anchors, anchor_order);
    size_t dropped = count_dropped(anchors, n, source, ctx);
    for (size_t i = 0; i < n; i++) {
        struct chain_head now = {0};
        if (strcasecmp(cluster, anchors[i].cluster) != 0) {
            r.foreign = &anchors[i];
            continue;
        }
        r.dropped += i < dropped;
        if (i < dropped) continue;
        int rc = source(ctx, anchors[i].entry, &now, err);
        if (rc == E_NOTFOUND)
            r.missing = &anchors[i];
        else if (rc == E_GONE || rc == HEAD_DROPPED || rc == E_CORRUPT)
            r.unknown++;
        else if (rc)
            return rc;
        else if (!head_same(&now, &anchors[i]))
            r.changed = r.changed ? r.changed : &anchors[i];
        else if (!r.changed)
            r.held = &anchors[i];
    }
    *out = r;
    return 0;
}
