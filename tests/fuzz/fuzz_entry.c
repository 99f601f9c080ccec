/* Input: an entry of the log, or a version of an object. Decoding never reads out of bounds, and
 * returns either valid data or an error. */
#include "proto/log/outline.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int fuzz_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e)
{
    uint32_t *seen = ctx;
    assert(txn->caller.revision || txn->caller.doc.type == MP_END);
    assert(e->kind && revision == head->first_revision + *seen);
    if (e->type == EVENT_CREATED) assert(doc_root(e->body).type == MP_MAP);
    ++*seen;
    return 0;
}

static struct doc *fuzz_find(void *ctx, const struct digest *d)
{
    (void)ctx, (void)d;
    return doc_empty();
}

/* `whole`: the head of an entry that could be read, or NULL. */
static void fuzz_outline(struct str bytes, const struct entry_head *whole)
{
    struct entry_head head;
    uint32_t seen = 0;
    int rc = entry_outlines(bytes, fuzz_event, &seen, &head, NULL);
    if (whole) assert(!rc && head.event_count == whole->event_count);
}

/* Applies each delta from an erased base to the entry's first document. */
static void fuzz_erased_bases(struct str bytes)
{
    struct str base = {"", 0};
    for (struct listed_docs it = listed_docs_of(bytes); listed_docs_next(&it);) {
        if (it.next == 1) base = it.doc.bytes;
        if (it.doc.base.erasure.n) doc_unref(listed_delta_apply(&it.doc, base));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str bytes = {(const char *)data, size};
    struct entry_head head = {0};
    uint32_t seen = 0;
    struct error err = {0};
    struct object *o;
    int peeked = entry_peek(bytes, &head, &err);
    int rc = entry_find_with(bytes, &deltas_as_empty, NULL, fuzz_event, &seen, &err);
    assert(entry_expanded_size(bytes) <= size + DELTA_BYTES_MAX || rc);
    assert(rc == 0 || err.text[0]);
    assert(seen <= head.event_count || peeked);
    if (rc == 0) assert(peeked == 0 && seen == head.event_count);
    fuzz_erased_bases(bytes);
    fuzz_outline(bytes, rc ? NULL : &head);
    struct mp caller = entry_caller(bytes, head.first_revision);
    assert(caller.type == MP_END || mp_valid(caller.raw.p, caller.raw.n));
    if (object_decode(bytes, fuzz_find, NULL, &o, NULL)) return 0;
    buf_auto struct buf form = BUF_INIT;
    if (!o->id->kind->custom) { /* the form of a custom object depends on its definition */
        object_put_doc(o, NULL, &form);
        assert(mp_valid(form.data, form.len));
    }
    object_unref(o);
    return 0;
}
