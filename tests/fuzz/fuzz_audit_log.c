/* The input is an audit log. Its records must not depend on how it is cut into pieces, and whatever is derived from them
 * must be fit for the log. */
#include "recorder/audit/access_notes.h"
#include "recorder/audit/audit_stream.h"
#include "recorder/audit/held_writes.h"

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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    schema_init();
    uint64_t whole = count_records((const char *)data, size, size),
             pieces = count_records((const char *)data, size, 7);
    assert(whole == pieces);
    return 0;
}
