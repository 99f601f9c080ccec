/* The input is an audit log. Its records must not depend on how it is cut into pieces, and whatever is derived from them
 * must be fit for the log. */
#include "recorder/audit/access_notes.h"
#include "recorder/audit/audit_stream.h"
#include "recorder/audit/held_writes.h"
#include "recorder/earlier/logged.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_write(void *ctx, uint64_t key, const struct audited_write *w)
{
    struct seen_change c = {.version = w->result, .time_ms = w->end_ms};
    struct match m;
    (void)ctx, (void)key;
    assert(mp_valid(doc_bytes(w->caller).p, w->caller->len));
    for (c.type = EVENT_CREATED; c.type <= EVENT_REMOVED; c.type++) {
        match_changes(&c, 1, w, 1, &m);
        assert(!m.grade || *m.write->user);
    }
}

static void check_record(void *ctx, const struct audit_record *r)
{
    struct access_notes notes = {0};
    held_writes_add(ctx, r, 0);
    access_notes_add(&notes, r, r->start_ms);
    assert(!notes.count || mp_valid(doc_bytes(notes.waiting->body).p, notes.waiting->body->len));
    access_notes_free(&notes);
}

static uint64_t count_records(const char *bytes, size_t size, size_t piece)
{
    struct held_writes held = {.added = check_write};
    struct audit_stream s = {.found = check_record, .ctx = &held};
    for (size_t i = 0; i < size; i += piece)
        audit_stream_feed(&s, (struct str){bytes + i, size - i < piece ? size - i : piece});
    audit_stream_end(&s);
    held_writes_free(&held);
    return s.records;
}

static const char *any_version(void *ctx, const struct kind *kind)
{
    (void)ctx, (void)kind;
    return "v1";
}

enum { PERIOD_MS = 600 * 1000 };

/* Every time is moved into the period, so that no record is ignored. */
static void add_logged(void *history, const struct audit_record *r)
{
    struct audit_record moved = *r;
    moved.start_ms = moved.time_ms = r->start_ms % PERIOD_MS + 1000;
    moved.end_ms = moved.start_ms + (r->end_ms - r->start_ms) % 1000;
    logged_add(history, &moved);
}

static void check_reconstruction(struct str log)
{
    const struct redaction redaction = {.key = {1}};
    struct earlier_versions v = {0};
    struct logged_history *h = logged_new(&(struct logged_options){.now_ms = 2L * PERIOD_MS,
                                                                   .bytes_max = 8192,
                                                                   .redaction = &redaction,
                                                                   .api_version_of = any_version});
    struct audit_stream s = {.found = add_logged, .ctx = h};
    audit_stream_feed(&s, log);
    audit_stream_end(&s);
    logged_end_records(h);
    for (unsigned i = 0; i < kind_builtin_count(); i++) logged_end_kind(h, kind_at(i));
    int rc = logged_merge(h, &v, NULL);
    assert(!rc || !v.count);
    for (size_t i = 0; i < v.count; i++) {
        assert(doc_root(v.items[i].object).type == MP_MAP);
        assert(!i || v.items[i - 1].time_ms <= v.items[i].time_ms);
    }
    earlier_versions_free(&v);
    logged_free(h);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint64_t whole = count_records((const char *)data, size, size),
             pieces = count_records((const char *)data, size, 7);
    assert(whole == pieces);
    check_reconstruction((struct str){(const char *)data, size});
    return 0;
}
