#include "history/erasure/check.h"

#include "base/mem.h"
#include "base/search.h"
#include "history/erasure/recorded.h"
#include "proto/scalar/timefmt.h"
#include "store/repair.h"

#include <inttypes.h>
#include <stdio.h>

/* A log entry from which values have been erased. */
struct erased_record {
    uint64_t index, head;
    struct digest digest;
    bool named; /* An erasure lists this entry with a matching digest. */
};

/* A range of revisions that a restore skipped, because the cluster may have issued them after the point at which its
 * log was cut, or that was in a final hole. */
struct gap {
    uint64_t first, last;
    const char *cause;
};

struct erasure_check {
    struct erased_record *records; /* The erased entries, sorted by index. */
    size_t count, cap;
    struct recorded_erasure *erasures;
    size_t erasure_count, erasure_cap;
    uint64_t last_revision;
    struct buf gaps; /* An array of struct gap. */
    struct error *err;
};

static bool is_erasure(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)ctx, (void)txn, (void)revision;
    return e->type == EVENT_ERASED;
}

static int take_erasure(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct erasure_check *c = ctx;
    mem_grow(c->erasures, c->erasure_count, c->erasure_cap, 16);
    return recorded_from_event(&c->erasures[c->erasure_count++], head, txn, revision, e, c->err);
}

static int check_read_record(struct erasure_check *c, const struct record *r, bool follows_loss)
{
    struct entry_head head;
    struct erased_entry erased;
    int rc = entry_peek(r->payload, &head, c->err);
    if (rc) return rc;
    const struct gap gap = {c->last_revision + 1, head.first_revision - 1,
                            follows_loss
                                ? ": the erasure was in a lost entry"
                                : ": the cluster was restored to a point before the erasure"};
    if ((follows_loss || !head.event_count) && gap.last >= gap.first)
        buf_append(&c->gaps, &gap, sizeof gap);
    c->last_revision = head.first_revision + head.event_count - 1;
    if (erased_entry_open(r->payload, &erased)) {
        mem_grow(c->records, c->count, c->cap, 64);
        c->records[c->count++] = (struct erased_record){
            r->index, erased.head, digest_of(r->payload.p, r->payload.n), false};
    }
    if (!level_has_feature(head.format, FEATURE_ERASURES)) return 0;
    return entry_find(r->payload, is_erasure, take_erasure, c, c->err);
}

static int check_read_log(struct erasure_check *c, struct store *s)
{
    struct store_cursor *cursor;
    struct record r;
    uint64_t next = store_bounds(s).first_index;
    int rc = store_cursor_open(s, next, &cursor, c->err);
    if (rc) return rc;
    store_cursor_pass_losses(cursor);
    for (bool follows_loss = false; !rc && !(rc = store_cursor_next(cursor, &r, c->err));) {
        follows_loss |= r.index != next;
        next = r.index + 1;
        if (!r.first_revision) continue;
        rc = check_read_record(c, &r, follows_loss);
        follows_loss = false;
    }
    store_cursor_close(cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

static struct erased_record *record_of(const struct erasure_check *c, uint64_t index)
{
    size_t at = search_partition(i, c->count, c->records[i].index < index);
    return at < c->count && c->records[at].index == index ? &c->records[at] : NULL;
}

/* Marks the entries that the erasure accounts for. Returns how many of its entries still have their old values. */
static unsigned mark_named(const struct erasure_check *c, const struct erasure *e, uint64_t first)
{
    unsigned left = 0;
    mp_each(it, e->entries) {
        struct erasure_entry entry;
        if (!erasure_entry_read(it.value, &entry) || entry.index < first) continue;
        struct erased_record *r = record_of(c, entry.index);
        if (r && digest_equal(&r->digest, &entry.digest)) r->named = true;
        left += !r;
    }
    return left;
}

static void report_erasure(const struct recorded_erasure *r, unsigned left, store_report_fn *report,
                           void *ctx)
{
    char time[TIME_TEXT], id[UID_TEXT];
    struct uid request;
    memcpy(request.bytes, r->request.bytes, sizeof request.bytes);
    memset(request.bytes + sizeof request.bytes - REQUEST_ID_COUNTER, 0, REQUEST_ID_COUNTER);
    uid_text(&request, id);
    time_format_ms(r->time_ms, time);
    mem_auto char *line =
        r->erasure.expired
            ? mem_printf("revision %" PRIu64 ": the content of %" PRIu64
                         " old Events and Leases is not kept since %s (--keep-past)",
                         r->revision, r->erasure.documents, time)
            : mem_printf("revision %" PRIu64 ": %" PRIu64
                         " old values of %s %s%s%s erased by %.*s at %s, request %s",
                         r->revision, r->erasure.documents, r->kind->key, r->ns ? r->ns : "",
                         r->ns ? "/" : "", r->name, STR_ARGS(r->erasure.by), time, id);
    report(ctx, false, line);
    if (!left) return;
    mem_auto char *more = mem_printf("revision %" PRIu64 ": %u entries still have these values: "
                                     "the master erases them when it runs",
                                     r->revision, left);
    report(ctx, false, more);
}

/* Says why the log lacks the revision of the entry's erasure, or returns NULL if it has that revision. */
static const char *record_find_excuse(const struct erasure_check *c, const struct erased_record *r)
{
    const struct gap *gaps = (const struct gap *)c->gaps.data;
    for (size_t i = 0; i < c->gaps.len / sizeof *gaps; i++)
        if (r->head + 1 >= gaps[i].first && r->head <= gaps[i].last) return gaps[i].cause;
    return NULL;
}

static int report_records(const struct erasure_check *c, bool is_copy, store_report_fn *report,
                          void *ctx)
{
    int rc = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct erased_record *r = &c->records[i];
        if (r->named) continue;
        const char *excuse = record_find_excuse(c, r);
        mem_auto char *line = mem_printf(
            "entry %" PRIu64 ": values are missing, but the log holds no erasure of them%s",
            r->index,
            excuse    ? excuse
            : is_copy ? ", as they were being erased when this copy was made"
                      : "");
        report(ctx, !excuse && !is_copy, line);
        if (!excuse && !is_copy) rc = E_CORRUPT;
    }
    return rc;
}

int erasures_check(struct store *s, bool is_copy, store_report_fn *report, void *ctx,
                   struct error *err)
{
    struct erasure_check c = {.err = err};
    uint64_t first = store_bounds(s).first_index;
    int rc = check_read_log(&c, s);
    for (size_t i = 0; !rc && i < c.erasure_count; i++)
        report_erasure(&c.erasures[i], mark_named(&c, &c.erasures[i].erasure, first), report, ctx);
    if (!rc && (rc = report_records(&c, is_copy, report, ctx)))
        error_set(err, rc, "values were removed from the log without a record of it");
    for (size_t i = 0; i < c.erasure_count; i++) recorded_free(&c.erasures[i]);
    mem_free(c.erasures);
    mem_free(c.records);
    buf_free(&c.gaps);
    return rc;
}
