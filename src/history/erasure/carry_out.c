#include "history/erasure/carry_out.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "history/erasure/dependents.h"
#include "history/erasure/erasure_internal.h"
#include "history/index/chunk_file.h"
#include "store/keyframe/keyframe.h"
#include "store/log/record.h"
#include "store/repair.h"
#include "store/room.h"

#include <assert.h>
#include <inttypes.h>

/* The change that one erasure makes to one log entry. */
struct erased_change {
    struct erasure_entry entry;
    const struct recorded_erasure *by;
};

/* The items are sorted by entry index, then by the erasure's revision. */
struct erased_changes {
    struct erased_change *items;
    size_t count, cap;
    /* While a segment is being rewritten, this is the first change that has not been passed yet. */
    size_t next;
    struct store *store;
    struct log_documents documents;
};

static int change_order(const void *a, const void *b)
{
    const struct erased_change *x = a, *y = b;
    if (x->entry.index != y->entry.index) return x->entry.index < y->entry.index ? -1 : 1;
    return x->by->revision < y->by->revision ? -1 : x->by->revision > y->by->revision;
}

static int changes_gather(struct erased_changes *all, const struct recorded_erasure *erasures,
                          size_t count, struct error *err)
{
    for (size_t i = 0; i < count; i++) {
        mp_each(it, erasures[i].erasure.entries) {
            struct erased_change c = {.by = &erasures[i]};
            if (!erasure_entry_read(it.value, &c.entry))
                return error_set(err, E_CORRUPT, "the erasure of revision %" PRIu64 " is damaged",
                                 erasures[i].revision);
            mem_grow(all->items, all->count, all->cap, 64);
            all->items[all->count++] = c;
        }
    }
    if (all->count) qsort(all->items, all->count, sizeof *all->items, change_order);
    return 0;
}

/* Returns the position after the last change that applies to the same entry as change `i`. */
static size_t changes_end(const struct erased_changes *all, size_t i)
{
    uint64_t index = all->items[i].entry.index;
    while (i < all->count && all->items[i].entry.index == index) i++;
    return i;
}

/* Returns how many of the changes from `from` to `end` have already been applied to the entry. */
static size_t changes_had(const struct erased_changes *all, size_t from, size_t end,
                          struct str payload)
{
    struct digest now = digest_of(payload.p, payload.n);
    for (size_t i = end; i > from; i--)
        if (digest_equal(&now, &all->items[i - 1].entry.digest)) return i - from;
    return 0;
}

static int change_apply(struct erased_changes *all, const struct erased_change *c, struct str entry,
                        const struct digest *chain, struct buf *out, struct error *err)
{
    const struct erasure *e = &c->by->erasure;
    if (e->expired) return erasure_apply(e, c->entry.versions, entry, chain, out, err);
    const struct dependents d = {.store = all->store,
                                 .documents = &all->documents,
                                 .erasure = e,
                                 .object = {c->by->kind, str_of(c->by->ns), str_of(c->by->name)},
                                 .index = c->entry.index,
                                 .entry = entry};
    buf_auto struct buf expanded = BUF_INIT, erased = BUF_INIT;
    int rc = dependents_expand(&d, &expanded, err);
    if (!rc)
        rc = erasure_apply(e, c->entry.versions, buf_str(&expanded), chain,
                           e->deltas ? &erased : out, err);
    return rc || !e->deltas ? rc
                            : dependents_encode(&d, buf_str(&erased), c->entry.bases, out, err);
}

static int rewrite_entry(void *ctx, const struct record *r, const struct digest *chain,
                         struct buf *out, struct error *err)
{
    struct erased_changes *all = ctx;
    while (all->next < all->count && all->items[all->next].entry.index < r->index) all->next++;
    if (all->next == all->count || all->items[all->next].entry.index != r->index) return 0;
    size_t end = changes_end(all, all->next);
    for (size_t i = all->next + changes_had(all, all->next, end, r->payload); i < end; i++) {
        const struct erased_change *c = &all->items[i];
        buf_auto struct buf next = BUF_INIT;
        struct str now = out->len ? buf_str(out) : r->payload;
        int rc = change_apply(all, c, now, chain, &next, err);
        if (rc) return error_wrap(err, rc, "entry %" PRIu64, r->index);
        struct digest got = digest_of(next.data, next.len);
        if (!digest_equal(&got, &c->entry.digest))
            return error_set(err, E_CORRUPT,
                             "entry %" PRIu64
                             " does not match the entry that the erasure at revision %" PRIu64
                             " refers to",
                             r->index, c->by->revision);
        buf_clear(out);
        buf_append(out, next.data, next.len);
    }
    return 0;
}

static int entry_is_done(struct store *s, const struct erased_changes *all, size_t i, bool *done,
                         struct error *err)
{
    struct store_cursor *c;
    struct record r;
    size_t end = changes_end(all, i);
    int rc = store_cursor_open(s, all->items[i].entry.index, &c, err);
    if (rc) return rc;
    rc = store_cursor_next(c, &r, err);
    const bool is_lost = rc == E_CORRUPT && store_cursor_loss(c).last;
    if (!rc || is_lost) *done = is_lost || changes_had(all, i, end, r.payload) == end - i;
    store_cursor_close(c);
    return is_lost ? 0 : rc;
}

/* Adds to *growth what the changes from `from` up to `end` add to the log, by applying them in memory. */
static int measure_growth(struct erased_changes *all, size_t from, size_t end, uint64_t *growth,
                          struct error *err)
{
    struct store_cursor *c;
    struct log_holes holes;
    store_holes_get(all->store, &holes);
    int rc = store_cursor_open(all->store, all->items[from].entry.index, &c, err);
    if (rc) return rc;
    store_cursor_pass_losses(c);
    all->next = from;
    for (size_t i = from; !rc && i < end; i = changes_end(all, i)) {
        buf_auto struct buf payload = BUF_INIT;
        struct record r = {0};
        struct digest chain;
        const uint64_t index = all->items[i].entry.index;
        if (log_holes_has_final(&holes, (struct log_range){index, index})) continue;
        while (!rc && r.index < index) rc = store_cursor_next(c, &r, err);
        if (!rc) rc = store_chain_at(all->store, r.index, &chain, err);
        if (!rc) rc = rewrite_entry(all, &r, &chain, &payload, err);
        if (!rc) *growth += erasure_growth(r.payload.n, payload.len);
    }
    store_cursor_close(c);
    return rc;
}

/* Rewrites the segment, whose changes end before `end`. It first makes sure that the copy fits, so that an erasure
 * which has to wait for space takes none. */
static int erase_in_segment(struct erased_changes *all, struct segment_extent segment, size_t end,
                            struct error *err)
{
    static const char purpose[] = "rewrite a file of its log";
    assert(end > 0 && end <= all->count && all->items[end - 1].entry.index >= segment.first);
    size_t from = end - 1;
    while (from && all->items[from - 1].entry.index >= segment.first) from--;
    uint64_t bytes = segment.bytes;
    int rc = store_check_room(all->store, bytes, purpose, err);
    if (!rc) rc = measure_growth(all, from, end, &bytes, err);
    if (!rc) rc = store_check_room(all->store, bytes, purpose, err);
    all->next = from;
    return rc ? rc
              : store_rewrite(all->store, all->items[from].entry.index, rewrite_entry, all, err);
}

/* The newest segment is rewritten first, so that every delta has its base at all times, also after a crash and for
 * whoever copies the log meanwhile. */
static int erase_in_log(struct store *s, struct erased_changes *all, struct error *err)
{
    uint64_t first = store_bounds(s).first_index, rewritten = UINT64_MAX;
    int rc = 0;
    for (size_t i = all->count; !rc && i-- > 0 && all->items[i].entry.index >= first;) {
        uint64_t index = all->items[i].entry.index;
        while (i && all->items[i - 1].entry.index == index) i--;
        bool done = index >= rewritten;
        if (!done) rc = entry_is_done(s, all, i, &done, err);
        if (rc || done) continue;
        struct segment_extent segment = store_segment_of(s, index);
        if (!segment.first) return error_set(err, E_BUSY, "the log was replaced meanwhile");
        assert(segment.first < rewritten);
        rewritten = segment.first;
        rc = erase_in_segment(all, segment, changes_end(all, i), err);
    }
    return rc;
}

/* Finds the chunks of the history index that have the entry's revisions, unless it cannot be read. */
static void chunks_of_entry(struct store *s, uint64_t index, uint64_t *first, uint64_t *last)
{
    struct store_cursor *c;
    struct record r;
    struct entry_head head;
    if (store_cursor_open(s, index, &c, NULL)) return;
    int rc = store_cursor_next(c, &r, NULL);
    if (!rc) rc = entry_peek(r.payload, &head, NULL);
    store_cursor_close(c);
    if (rc) return;
    *first = vitals_chunk_of(head.first_revision);
    *last = vitals_chunk_of(head.first_revision + head.event_count);
}

/* Discards the index's copies of the values, from the first rewritten entry to the last. It discards all copies if it
 * cannot tell which are affected, and always those from before the log, which no erasure names. */
static int erase_in_index(struct store *s, const struct erased_changes *all, bool knows_all,
                          struct error *err)
{
    mem_auto char *dir = mem_printf("%s/past-index", store_dir(s));
    struct keyframe_place base = {0};
    uint64_t first = 0, last = UINT64_MAX, unused;
    if (!knows_all || !files_exists(dir)) return chunk_files_discard(dir, first, last, err);
    int rc = keyframe_find_base(s, &base, err);
    if (rc && rc != E_NOTFOUND) return rc;
    rc = base.revision ? chunk_files_discard(dir, 0, vitals_chunk_of(base.revision), err) : 0;
    if (rc || !all->count) return rc;
    chunks_of_entry(s, all->items[0].entry.index, &first, &unused);
    chunks_of_entry(s, all->items[all->count - 1].entry.index, &unused, &last);
    return chunk_files_discard(dir, first, last, err);
}

/* Applies the erasures to the keyframes, except those that expire old Events and Leases, which affect only log
 * entries. */
static int erase_values_in_keyframes(struct store *s, uint64_t first,
                                     const struct recorded_erasure *erasures, size_t count,
                                     struct error *err)
{
    mem_auto struct recorded_erasure *chosen = mem_alloc((count + 1) * sizeof *chosen);
    size_t n = 0;
    for (size_t i = 0; i < count; i++)
        if (!erasures[i].erasure.expired) chosen[n++] = erasures[i];
    return n ? erase_in_keyframes(s, first, chosen, n, err) : 0;
}

static int carry_out(struct store *s, const uint64_t *revisions, size_t count, bool in_log,
                     uint64_t first_keyframe, struct error *err)
{
    struct recorded_erasure *erasures = mem_zalloc((count + 1) * sizeof *erasures);
    struct erased_changes all = {.store = s};
    size_t known = 0;
    int rc = 0;
    for (size_t i = 0; !rc && i < count; i++) {
        rc = recorded_load(&erasures[known], s, revisions[i], err);
        /* This log starts after the erasure, so it lacks the old values. */
        if (rc == E_NOTFOUND) rc = 0;
        if (!in_log && erasures[known].erasure.expired) recorded_free(&erasures[known]);
        known += erasures[known].body != NULL;
    }
    if (!rc && in_log) rc = changes_gather(&all, erasures, known, err);
    if (!rc && in_log) rc = erase_in_log(s, &all, err);
    if (!rc && in_log) rc = erase_in_index(s, &all, known == count, err);
    if (!rc) rc = erase_values_in_keyframes(s, first_keyframe, erasures, known, err);
    if (!rc && in_log)
        trace_info("erasure", "completed %zu erasures in %zu log entries", known, all.count);
    for (size_t i = 0; i < known; i++) recorded_free(&erasures[i]);
    mem_free(erasures);
    mem_free(all.items);
    log_documents_clear(&all.documents);
    return rc;
}

int erasures_carry_out(struct store *s, const uint64_t *revisions, size_t count, struct error *err)
{
    return carry_out(s, revisions, count, true, 0, err);
}

int erasures_carry_out_in_keyframes(struct store *s, uint64_t first, const uint64_t *revisions,
                                    size_t count, struct error *err)
{
    return carry_out(s, revisions, count, false, first, err);
}

int erasures_apply_to_copies(struct store *s, const struct recorded_erasure *erasures, size_t count,
                             struct chain_link *links, size_t link_count, struct buf *payloads,
                             struct error *err)
{
    struct erased_changes all = {.store = s};
    int rc = changes_gather(&all, erasures, count, err);
    for (size_t i = 0; !rc && i < link_count; i++) {
        struct error why = {0};
        int erased = rewrite_entry(&all, &links[i].record, &links[i].chain, &payloads[i], &why);
        if (erased == E_CORRUPT || erased == E_GONE || erased == E_NOTFOUND)
            links[i].record.type = 0;
        else if (erased)
            rc = error_set(err, erased, "%s", why.text);
    }
    mem_free(all.items);
    log_documents_clear(&all.documents);
    return rc;
}
