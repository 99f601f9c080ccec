#include "history/replay/attributions.h"

#include "base/mem.h"
#include "proto/log/outline.h"
#include "proto/log/recording.h"
#include "proto/object/object_fields.h"

#include <raft.h>

/* Changes are looked up in pages of revisions. Entries that are closer than SPAN_GAP are read together. */
enum { PAGE_REVISIONS = 256, LOADED_PAGES = 32, SPAN_GAP = 64 };

struct entry_span {
    uint64_t first, last;
};

/* The entries that attribute changes of one page. */
struct page_spans {
    uint64_t number;
    struct entry_span *spans;
    uint32_t count, cap;
};

struct attributed_txn {
    uint64_t revision; /* The revision of the Attributed event, or 0 if there is none. */
    uint64_t cause, caller;
    struct request_id request;
    uint32_t user_start, user_length;
};

struct loaded_page {
    uint64_t number;
    bool is_valid;
    struct buf users;
    struct attributed_txn txns[PAGE_REVISIONS];
};

struct attribution_table {
    struct store *store;
    struct entry_span searched;
    uint64_t index;       /* The entry that is being searched. */
    uint64_t first_index; /* The start of the log when dropped pages were last removed. */
    struct map pages;
    struct loaded_page loaded[LOADED_PAGES];
};

static void page_spans_free(struct page_spans *p)
{
    mem_free(p->spans);
    mem_free(p);
}

void attributions_clear(struct attributions *a)
{
    struct attribution_table *t = a->table;
    struct page_spans *p;
    *a = (struct attributions){0};
    if (!t) return;
    for (size_t i = 0; (p = map_next(&t->pages, &i));) page_spans_free(p);
    for (int i = 0; i < LOADED_PAGES; i++) buf_free(&t->loaded[i].users);
    map_free(&t->pages);
    mem_free(t);
}

void attribution_write(struct entry_writer *w, uint64_t revision, const struct event *object,
                       const struct txn *txn)
{
    struct txn own = *txn;
    struct event e = {.type = EVENT_ATTRIBUTED,
                      .kind = object->kind,
                      .ns = object->ns,
                      .name = object->name,
                      .body = RECORD_DOC(OMIT_EMPTY(FIELD_UINT("cause", txn->cause)))};
    own.cause = revision;
    entry_txn(w, &own);
    entry_event(w, &e);
    doc_unref(e.body);
}

/* --- finding the attributions --- */

/* Skips damaged entries, which leaves their changes with the recorded users. */
static int span_read(struct attribution_table *t, struct entry_span span, entry_wants_fn *wants,
                     entry_event_fn *fn, void *ctx, struct error *err)
{
    struct store_cursor *cursor;
    struct record r = {0};
    struct entry_head head;
    uint64_t first = store_bounds(t->store).first_index;
    if (span.first < first) span.first = first;
    if (span.first > span.last) return 0;
    int rc = store_cursor_open(t->store, span.first, &cursor, err);
    if (rc) return rc;
    for (uint64_t i = span.first; !rc && i <= span.last; i++) {
        rc = store_cursor_next(cursor, &r, err);
        if (rc == E_CORRUPT) store_cursor_skip(cursor);
        if (!rc && r.index > span.last) break;
        t->index = r.index;
        if (!rc && r.type == RAFT_COMMAND)
            rc = fn ? entry_find(r.payload, wants, fn, ctx, err)
                    : entry_pick(r.payload, NULL, wants, NULL, ctx, &head, err);
        if (rc == E_CORRUPT) rc = 0;
    }
    store_cursor_close(cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

static bool note_span(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct attribution_table *t = ctx;
    if (e->type != EVENT_ATTRIBUTED || txn->cause >= revision) return false;
    uint64_t number = txn->cause / PAGE_REVISIONS;
    struct page_spans *p = map_get(&t->pages, &number, sizeof number);
    if (!p) {
        p = mem_new(struct page_spans);
        *p = (struct page_spans){.number = number, .spans = mem_new(struct entry_span), .cap = 1};
        map_put(&t->pages, &p->number, sizeof p->number, p);
    }
    t->loaded[number % LOADED_PAGES].is_valid = false;
    uint64_t last = p->count ? p->spans[p->count - 1].last : 0;
    if (last && t->index >= last && t->index <= last + SPAN_GAP) {
        p->spans[p->count - 1].last = t->index;
        return false;
    }
    mem_grow(p->spans, p->count, p->cap, 1);
    p->spans[p->count++] = (struct entry_span){t->index, t->index};
    return false;
}

static void forget_dropped_pages(struct attribution_table *t, uint64_t first_index)
{
    struct page_spans *p;
    if (t->first_index == first_index) return;
    t->first_index = first_index;
    for (size_t i = 0; (p = map_next(&t->pages, &i));) {
        bool is_dropped = true;
        for (uint32_t s = 0; s < p->count; s++) is_dropped &= p->spans[s].last < first_index;
        if (is_dropped) page_spans_free(map_del(&t->pages, &p->number, sizeof p->number));
    }
}

/* Extends the searched entries to the end of the log, and by at most `most` entries back towards `index`. */
static int table_search(struct attribution_table *t, uint64_t index, uint64_t most,
                        struct error *err)
{
    struct log_bounds bounds = store_bounds(t->store);
    uint64_t end = store_committed_get(t->store);
    if (end > bounds.last_index) end = bounds.last_index;
    if (!t->searched.first) t->searched = (struct entry_span){end + 1, end};
    forget_dropped_pages(t, bounds.first_index);
    int rc = span_read(t, (struct entry_span){t->searched.last + 1, end}, note_span, NULL, t, err);
    if (!rc) t->searched.last = end;
    if (rc || index >= t->searched.first) return rc;
    if (t->searched.first - index > most) index = t->searched.first - most;
    rc = span_read(t, (struct entry_span){index, t->searched.first - 1}, note_span, NULL, t, err);
    if (!rc) t->searched.first = index;
    return rc;
}

static int classify_log(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct attributions *a = ctx;
    (void)head, (void)revision;
    if (e->source.version || e->type == EVENT_ATTRIBUTED || str_is(txn->user, RECORDER_USER))
        a->table = mem_new(struct attribution_table);
    else /* A recording also has Secrets and Events of its own. */
        a->is_ordinary =
            event_changes_object(e->type) && e->kind != kind_secret && e->kind != kind_event;
    return 0;
}

static bool is_unclassified(void *ctx, const struct txn *txn, uint64_t revision,
                            const struct event *e)
{
    const struct attributions *a = ctx;
    (void)txn, (void)revision, (void)e;
    return !a->table && !a->is_ordinary;
}

/* Returns NULL unless the log is a recording, so that other logs are never searched. */
static struct attribution_table *attribution_table_of(struct attributions *a, struct store *s,
                                                      const struct record *r)
{
    if (!a->table && !a->is_ordinary && r && r->type == RAFT_COMMAND)
        entry_find_with(r->payload, &deltas_as_empty, is_unclassified, classify_log, a, NULL);
    if (a->table) a->table->store = s;
    return a->table;
}

bool attributions_prepare(struct attributions *a, struct store *s, const struct record *r,
                          unsigned entries)
{
    struct attribution_table *t = attribution_table_of(a, s, r);
    if (!t) return false;
    uint64_t index = r ? r->index : store_bounds(s).first_index;
    return !table_search(t, index, entries, NULL) && t->searched.first > index;
}

/* --- applying them --- */

static bool page_wants(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    const struct loaded_page *p = ctx;
    return e->type == EVENT_ATTRIBUTED && txn->cause / PAGE_REVISIONS == p->number &&
           revision > p->txns[txn->cause % PAGE_REVISIONS].revision;
}

static int page_add(void *ctx, const struct entry_head *head, const struct txn *txn,
                    uint64_t revision, const struct event *e)
{
    struct loaded_page *p = ctx;
    (void)head;
    p->txns[txn->cause % PAGE_REVISIONS] =
        (struct attributed_txn){.revision = revision,
                                .cause = (uint64_t)mp_i64(doc_path(e->body, "cause"), 0),
                                .caller = txn->caller.revision,
                                .request = txn->request,
                                .user_start = (uint32_t)p->users.len,
                                .user_length = (uint32_t)txn->user.n};
    buf_append(&p->users, txn->user.p, txn->user.n);
    return 0;
}

struct overlay {
    struct attribution_table *table;
    entry_wants_fn *wants;
    entry_event_fn *fn;
    void *ctx;
    struct txn txn;
    struct buf user; /* A copy, because a callback that reads the log may replace the page. */
    int rc;
    struct error *err;
};

static void overlay_apply(struct overlay *o, uint64_t revision)
{
    uint64_t number = revision / PAGE_REVISIONS;
    struct loaded_page *p = &o->table->loaded[number % LOADED_PAGES];
    if (!p->is_valid || p->number != number) {
        const struct page_spans *found = map_get(&o->table->pages, &number, sizeof number);
        p->number = number;
        buf_clear(&p->users);
        memset(p->txns, 0, sizeof p->txns);
        for (uint32_t i = 0; found && !o->rc && i < found->count; i++)
            o->rc = span_read(o->table, found->spans[i], page_wants, page_add, p, o->err);
        p->is_valid = !o->rc;
    }
    const struct attributed_txn *t = &p->txns[revision % PAGE_REVISIONS];
    if (!t->user_length) return;
    buf_clear(&o->user);
    buf_append(&o->user, p->users.data + t->user_start, t->user_length);
    o->txn = (struct txn){.user = buf_str(&o->user),
                          .request = t->request,
                          .cause = t->cause,
                          .caller.revision = t->caller};
}

static bool overlay_wants(void *ctx, const struct txn *txn, uint64_t revision,
                          const struct event *e)
{
    struct overlay *o = ctx;
    o->txn = *txn;
    if (!o->rc && event_changes_object(e->type)) overlay_apply(o, revision);
    return !o->rc && (!o->wants || o->wants(o->ctx, &o->txn, revision, e));
}

static int overlay_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                         uint64_t revision, const struct event *e)
{
    struct overlay *o = ctx;
    (void)txn;
    return o->fn(o->ctx, head, &o->txn, revision, e);
}

int attributions_read_entry(struct attributions *a, struct log_documents *documents,
                            struct store *s, const struct record *r, entry_wants_fn *wants,
                            entry_event_fn *fn, void *ctx, struct error *err)
{
    struct attribution_table *t = attribution_table_of(a, s, r);
    if (!t) return log_documents_read(documents, s, r, wants, fn, ctx, err);
    struct overlay o = {.table = t, .wants = wants, .fn = fn, .ctx = ctx, .err = err};
    int rc = table_search(t, r->index, UINT64_MAX, err);
    if (!rc) rc = log_documents_read(documents, s, r, overlay_wants, overlay_event, &o, err);
    buf_free(&o.user);
    return rc ? rc : o.rc;
}
