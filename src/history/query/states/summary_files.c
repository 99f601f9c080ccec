#include "history/query/states/summary_files.h"

#include "base/background.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "history/index/past_index.h"
#include "history/replay/caller_finder.h"
#include "proto/log/outline.h"
#include "proto/log/recording.h"
#include "store/blocks/block_file.h"
#include "store/repair.h"
#include "store/room.h"

#include <inttypes.h>
#include <raft.h>
#include <stdio.h>
#include <unistd.h>

/* A change to the content of summaries, or to past_is_person, needs a new format. */
enum { SUMMARY_FORMAT = 2, SUMMARY_BUCKETS = 32, SUMMARY_BLOCK_BYTES = 256 << 10 };

/* --- files --- */

enum summary_file { SUMMARY_FILE_SPAN, SUMMARY_FILE_TOTAL, SUMMARY_FILE_UNFINISHED };
static const char *const summary_suffixes[] = {".span", ".total", ".unfinished"};

static char *summary_path(const struct past_log *log, enum summary_file type, uint64_t number)
{
    return mem_printf("%s/past-index/%" PRIu64 "%s", store_dir(log->store), number,
                      summary_suffixes[type]);
}

static size_t summary_list(const struct past_log *log, enum summary_file type, uint64_t **out)
{
    size_t count = 0;
    mem_auto char *dir = mem_printf("%s/past-index", store_dir(log->store));
    return files_numbers(dir, summary_suffixes[type], out, &count, NULL) ? 0 : count;
}

/* The note has the format, an entry at or after the last summarized one, the range, and the hash chain at that entry.
 * Losing the end of the log thus outdates a file. A total begins where the log does, so a truncation outdates it. */
static int summary_trailer(const struct past_log *log, enum summary_file type, uint64_t span,
                           uint64_t index, struct block_summary *out)
{
    struct digest chain = {0};
    int rc = store_chain_at(log->store, index, &chain, NULL);
    const uint64_t base = type == SUMMARY_FILE_TOTAL ? log->base_revision : UINT64_MAX;
    const uint64_t note[] = {index, span, base, chain.lane[0], chain.lane[1]};
    *out = (struct block_summary){UINT64_MAX, UINT64_MAX, .note = {SUMMARY_FORMAT}};
    memcpy(out->note + 1, note, sizeof note);
    return rc;
}

static bool summary_trailer_fits(const struct past_log *log, enum summary_file type, uint64_t span,
                                 const struct block_summary *found)
{
    struct block_summary wanted;
    uint64_t index;
    memcpy(&index, found->note + 1, sizeof index);
    return !summary_trailer(log, type, span, index, &wanted) &&
           !memcmp(found, &wanted, sizeof wanted);
}

static bool summary_file_exists(const struct past_log *log, enum summary_file type, uint64_t span)
{
    struct block_summary found;
    mem_auto char *path = summary_path(log, type, span);
    return block_summary_of(path, &found) && summary_trailer_fits(log, type, span, &found);
}

/* Events have bucket 0 to themselves, because they outnumber everything else. */
static unsigned summary_bucket(struct str text)
{
    return str_is(text, kind_event->key)
               ? 0
               : 1 + crc32c(0, str_not_null(text.p), text.n) % (SUMMARY_BUCKETS - 1);
}

static bool summary_bucket_is_wanted(const struct state_scope *s, uint64_t bucket)
{
    uint64_t ns = bucket / SUMMARY_BUCKETS, kind = bucket % SUMMARY_BUCKETS;
    if (s->has_definitions && ns == summary_bucket(STR("")) &&
        (kind == summary_bucket(str_of(kind_crd->key)) ||
         kind == summary_bucket(STR(RECORDING_DEFINITIONS))))
        return true;
    return (!*s->ns || ns == summary_bucket(str_of(s->ns))) &&
           (*s->kind ? kind == summary_bucket(str_of(s->kind)) : kind || !s->is_partial);
}

/* The revision in a block's label is its bucket. */
static int summary_file_fill(struct block_writer *w, struct summaries *t)
{
    enum { ALL = SUMMARY_BUCKETS * SUMMARY_BUCKETS };
    mem_auto struct buf *buckets = mem_zalloc(ALL * sizeof *buckets);
    mem_auto struct summary **sorted = summaries_sorted(t);
    uint64_t count = 0;
    int rc = 0;
    for (struct summary **s = sorted; !rc && *s; s++) {
        const struct summary_names n = summary_names_of((*s)->key);
        unsigned i = summary_bucket(n.ns) * SUMMARY_BUCKETS + summary_bucket(n.kind);
        summary_encode(*s, &buckets[i]);
        if (buckets[i].len < SUMMARY_BLOCK_BYTES) continue;
        rc = block_writer_add(w, (struct block_label){count++, i, 0}, buf_str(&buckets[i]), NULL);
        buf_free(&buckets[i]);
    }
    for (unsigned i = 0; i < ALL; i++) {
        if (!rc && (buckets[i].len || !count))
            rc = block_writer_add(w, (struct block_label){count++, i, 0}, buf_str(&buckets[i]),
                                  NULL);
        buf_free(&buckets[i]);
    }
    return rc ? rc : block_writer_finish(w, NULL);
}

/* A file that cannot be written only makes queries slower. */
static void summary_file_write(struct summaries *t, const struct past_log *log,
                               enum summary_file type, uint64_t span)
{
    const struct store_usage usage = store_usage(log->store);
    mem_auto char *dir = mem_printf("%s/past-index", store_dir(log->store)),
                  *path = summary_path(log, type, span),
                  *temporary = summary_path(log, SUMMARY_FILE_UNFINISHED, (uint64_t)gettid());
    struct block_writer_options options = {.path = temporary,
                                           .level = 1,

                                           .free_bytes = usage.disk_free_bytes};
    struct block_writer *w = NULL;
    if (!store_index_may_grow(log->store) || files_make_dir(dir, NULL)) return;
    if (summary_trailer(log, type, span, log->last_index, &options.summary)) return;
    if (block_writer_open(&options, &w, NULL) || summary_file_fill(w, t) || rename(temporary, path))
        files_remove(temporary, NULL);
    block_writer_free(w);
}

/* Returns E_NOTFOUND if the file is unusable but the table is unchanged. A damaged file is deleted. */
static int summary_file_read(struct summaries *t, const struct past_log *log,
                             enum summary_file type, uint64_t span)
{
    mem_auto char *path = summary_path(log, type, span);
    struct block_file *f = NULL;
    struct block_label label;
    bool has_added = false;
    int rc = block_file_open(path, path, &f, NULL);
    if (!rc && (!f || !summary_trailer_fits(log, type, span, block_file_summary(f))))
        rc = E_NOTFOUND;
    for (size_t i = 1; !rc && (label = block_file_label(f, i)).key != UINT64_MAX; i++) {
        struct block *b = NULL;
        struct summary s = {0};
        if (!summary_bucket_is_wanted(&t->scope, label.revision) ||
            (rc = block_file_get(f, i, &b, NULL)))
            continue;
        has_added = true;
        for (struct mp_cursor c = {b->bytes, b->bytes + b->size}; !rc && c.p < c.end;)
            if (!(rc = summary_decode(&c, &s) ? 0 : E_CORRUPT)) summaries_add(t, &s);
        block_release(b);
    }
    block_file_close(f);
    if (rc == E_CORRUPT) files_remove(path, NULL);
    return !rc ? 0 : has_added ? E_CORRUPT : E_NOTFOUND;
}

/* --- the log --- */

struct summary_scan {
    struct summaries *table;
    uint64_t after, last;
    struct caller_finder callers;
    struct buf key;
    struct summary one;
};

static bool summary_scan_wants(void *ctx, const struct txn *txn, uint64_t revision,
                               const struct event *e)
{
    background_yield();
    const struct summary_scan *s = ctx;
    (void)txn;
    return revision > s->after && revision <= s->last && event_changes_object(e->type) &&
           summary_scope_has(&s->table->scope,
                             (struct summary_names){e->ns, str_of(e->kind->key), e->name});
}

static int summary_scan_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                              uint64_t revision, const struct event *e)
{
    struct summary_scan *s = ctx;
    (void)head;
    /* The lack of an impersonator must not be stored if the caller is only unreadable. */
    if (past_may_be_impersonated(txn) && caller_find(&s->callers, txn).type != MP_MAP)
        return E_CORRUPT;
    summary_of_event(txn, past_impersonator(&s->callers, txn), revision, e, &s->key, &s->one);
    summaries_add(s->table, &s->one);
    return 0;
}

/* Adds the events in (*at, last], and advances *at. If a restore has skipped the following spans, it passes those. */
static int summary_scan_log(struct summaries *t, const struct past_log *log, uint64_t *at,
                            uint64_t last)
{
    struct summary_scan s = {.table = t, .after = *at, .last = last, .callers.store = log->store};
    struct store_cursor *cursor = NULL;
    struct record r;
    struct entry_head head = {0};
    uint64_t index, seen = *at;
    int rc = store_find_revision(log->store, *at + 1, &index, NULL);
    if (!rc) rc = store_cursor_open(log->store, index, &cursor, NULL);
    while (!rc && seen < last && !(rc = store_cursor_next(cursor, &r, NULL))) {
        /* Another leader may still replace an uncommitted entry. */
        if (r.index > log->last_index) rc = E_GONE;
        if (rc || r.type != RAFT_COMMAND) continue;
        rc = entry_outlines_except(r.payload, kind_event, summary_scan_wants, summary_scan_event,
                                   &s, &head, NULL);
        if (!rc && head.event_count && head.first_revision > seen + 1) rc = E_CORRUPT;
        seen = head.first_revision + head.event_count - 1;
    }
    seen -= seen % SUMMARY_SPAN;
    *at = !rc && !head.event_count && seen > last ? seen : last;
    store_cursor_close(cursor);
    caller_finder_clear(&s.callers);
    buf_free(&s.key);
    buf_free(&s.one.steps);
    buf_free(&s.one.actors);
    return rc;
}

/* Summarizes the span that follows *at, and adds it to `t` unless that is NULL. */
static int summary_make_span(struct summaries *t, const struct past_log *log, uint64_t *at)
{
    summaries_auto struct summaries all = {
        .keeps_steps = true, .keeps_actors = true, .crowded = SIZE_MAX};
    const struct summary *s;
    uint64_t span = *at / SUMMARY_SPAN, end = *at + SUMMARY_SPAN;
    int rc = summary_scan_log(&all, log, at, end);
    /* The first skipped span has no file, so that readers find the end of the gap in the log. */
    if (!rc && (all.by_key.count || *at == end))
        summary_file_write(&all, log, SUMMARY_FILE_SPAN, span);
    for (size_t i = 0; !rc && t && (s = map_next(&all.by_key, &i));) summaries_add(t, s);
    return rc;
}

/* After a loss of entries, the state is no longer the result of the log's events. */
static bool summary_log_is_whole(const struct past_log *log)
{
    struct log_holes holes;
    store_holes_get(log->store, &holes);
    return !holes.count && (log->base_revision || log->first_revision == 1);
}

static bool summary_span_is_idle(const struct summaries *t, const struct past_log *log,
                                 uint64_t span)
{
    summaries_auto struct summaries changed = {.scope = t->scope, .crowded = SIZE_MAX};
    *changed.scope.subject = '\0';
    return !summary_file_read(&changed, log, SUMMARY_FILE_SPAN, span) && !changed.by_key.count;
}

bool summaries_must_stop(const struct past_log *log)
{
    return (log->left && atomic_load(log->left)) || (log->end_ms && clock_now_ms() > log->end_ms);
}

int summaries_read(struct summaries *t, struct past_log *log, uint64_t after, uint64_t last,
                   uint64_t missing_max)
{
    int rc = after >= log->base_revision && last <= log->last_revision && summary_log_is_whole(log)
                 ? 0
                 : E_GONE;
    for (uint64_t at = after; !rc && at < last;) {
        uint64_t span = at / SUMMARY_SPAN, end = (span + 1) * SUMMARY_SPAN;
        bool is_whole = at % SUMMARY_SPAN == 0 && end <= last;
        if (summaries_must_stop(log)) return E_CLOSED;
        if (t->count_max && t->by_key.count > t->count_max) return E_BUSY;
        if (!is_whole && !summary_span_is_idle(t, log, span))
            rc = summary_scan_log(t, log, &at, end < last ? end : last);
        else if (is_whole &&
                 (rc = summary_file_read(t, log, SUMMARY_FILE_SPAN, span)) == E_NOTFOUND)
            rc = missing_max-- ? summary_make_span(t, log, &at) : E_BUSY;
        else
            at = end;
    }
    return rc;
}

int summaries_read_total(struct summaries *t, struct past_log *log, uint64_t last,
                         uint64_t missing_max)
{
    mem_auto uint64_t *spans = NULL;
    bool has_events = !t->scope.is_partial || !strcmp(t->scope.kind, kind_event->key);
    t->keeps_steps = true;
    for (size_t i = has_events ? 0 : summary_list(log, SUMMARY_FILE_TOTAL, &spans); i-- > 0;) {
        int rc = spans[i] > last / SUMMARY_SPAN
                     ? E_NOTFOUND
                     : summary_file_read(t, log, SUMMARY_FILE_TOTAL, spans[i]);
        t->total_revision = spans[i] * SUMMARY_SPAN;
        if (rc != E_NOTFOUND)
            return rc ? rc : summaries_read(t, log, t->total_revision, last, missing_max);
    }
    t->total_revision = log->base_revision;
    return summaries_read(t, log, log->base_revision, last, missing_max);
}

bool status_blocks_has(struct status_blocks *b, uint64_t block)
{
    if (!b->log->index || b->kind == kind_event) return false;
    if (b->span_end != block / 64 + 1) {
        summaries_auto struct summaries t = {.scope = state_scope_of(b->kind->key, b->ns, b->name),
                                             .crowded = SIZE_MAX};
        const struct summary *s;
        b->span_end = block / 64 + 1;
        b->others = summary_file_read(&t, b->log, SUMMARY_FILE_SPAN, block / 64) ? UINT64_MAX : 0;
        for (size_t i = 0; (s = map_next(&t.by_key, &i));) b->others |= s->blocks;
    }
    return !(b->others >> block % 64 & 1);
}

/* --- in the background --- */

static void summary_remove_before(const struct past_log *log, uint64_t span)
{
    for (enum summary_file type = 0; type <= SUMMARY_FILE_UNFINISHED; type++) {
        mem_auto uint64_t *numbers = NULL;
        for (size_t i = summary_list(log, type, &numbers); i-- > 0;) {
            mem_auto char *path = summary_path(log, type, numbers[i]);
            if (numbers[i] < span || type == SUMMARY_FILE_UNFINISHED) files_remove(path, NULL);
        }
    }
}

void summaries_discard(const struct past_log *log)
{
    summary_remove_before(log, UINT64_MAX);
}

/* After a failure, the next round tries again. */
static void summary_work_on_span(struct past_log *log, uint64_t *at)
{
    summaries_auto struct summaries total = {.scope.is_partial = true};
    uint64_t span = *at / SUMMARY_SPAN;
    if (span && span % SUMMARY_TOTAL_SPANS == 0 &&
        !summary_file_exists(log, SUMMARY_FILE_TOTAL, span) &&
        !summaries_read_total(&total, log, *at, 4))
        summary_file_write(&total, log, SUMMARY_FILE_TOTAL, span);
    if (summary_file_exists(log, SUMMARY_FILE_SPAN, span))
        *at += SUMMARY_SPAN;
    else
        summary_make_span(NULL, log, at);
}

bool summaries_work(struct summary_progress *p, struct past_log *log)
{
    /* A burst of writes needs the CPU more, so it may leave BURST_SPANS for later or for a query. */
    enum { TURN_MS = 150, ROUND_MS = 600000, BURST_SPANS = 12, BURST_MS = 3000, BURST_PER_MS = 1 };
    uint64_t now_ms = clock_now_ms(),
             first = (log->base_revision + SUMMARY_SPAN - 1) / SUMMARY_SPAN;
    if (now_ms >= p->seen_ms + BURST_MS) {
        p->is_burst = p->seen_ms &&
                      log->last_revision > p->seen_revision + (now_ms - p->seen_ms) * BURST_PER_MS;
        p->seen_revision = log->last_revision;
        p->seen_ms = now_ms;
    }
    if (log->last_revision < SUMMARY_SPAN) return false;
    if (now_ms >= p->restart_ms || p->base_revision != log->base_revision) {
        summary_remove_before(log, first);
        p->done = first * SUMMARY_SPAN;
        p->base_revision = log->base_revision;
        p->restart_ms = now_ms + ROUND_MS;
    }
    if (!store_index_may_grow(log->store)) {
        p->done = first * SUMMARY_SPAN; /* The files may have had to give way. */
        return false;
    }
    while (p->done + (uint64_t)(p->is_burst ? BURST_SPANS : 1) * SUMMARY_SPAN <=
               log->last_revision &&
           summary_log_is_whole(log)) {
        if (clock_now_ms() > now_ms + TURN_MS) return true;
        summary_work_on_span(log, &p->done);
    }
    return false;
}
