/* Callbacks for the readers of entries, whose results can be compared with notation.h. */
#pragma once

#include "proto/log/event.h"
#include "proto/log/notation.h"

static inline void see_doc(const char *label, const struct doc *d, struct buf *out)
{
    if (!d) return;
    mp_put_z(out, label);
    doc_store(d, out);
}

/* Appends the revision and the labeled documents of the event to the buffer `ctx`. */
static inline int see_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                            uint64_t revision, const struct event *e)
{
    (void)head, (void)txn;
    mp_put_uint(ctx, revision);
    see_doc("body", e->body, ctx);
    see_doc("status", e->status, ctx);
    see_doc("made_body", e->made_body, ctx);
    see_doc("made_status", e->made_status, ctx);
    return 0;
}

static inline bool is_named_p(void *ctx, const struct txn *txn, uint64_t revision,
                              const struct event *e)
{
    (void)ctx, (void)txn, (void)revision;
    return str_is(e->name, "p");
}

static inline void assert_events(struct str entry, const char *expected)
{
    buf_auto struct buf seen = BUF_INIT;
    struct error err = {0};
    if (entry_read(entry, see_event, &seen, &err)) fail_msg("%s", err.text);
    assert_packed(buf_str(&seen), "%s", expected);
}

/* `what` is the part that the error must name. The entries of these tests begin at revision 7. */
static inline void assert_damaged(struct str entry, const char *what)
{
    buf_auto struct buf seen = BUF_INIT;
    mem_auto char *expected = mem_printf("%s of revision 7 is damaged", what);
    struct error err = {0};
    int rc = entry_read(entry, see_event, &seen, &err);
    if (strcmp(err.text, expected) != 0) notation_print("entry", entry);
    assert_string_equal(err.text, expected);
    assert_int_equal(rc, E_CORRUPT);
}
