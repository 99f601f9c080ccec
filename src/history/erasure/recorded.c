#include "history/erasure/recorded.h"

#include "base/mem.h"
#include "proto/schema/kind_holds.h"
#include "store/repair.h"

#include <inttypes.h>

int recorded_from_event(struct recorded_erasure *out, const struct entry_head *head,
                        const struct txn *txn, uint64_t revision, const struct event *e,
                        struct error *err)
{
    *out = (struct recorded_erasure){.revision = revision,
                                     .time_ms = head->time_ms,
                                     .kind = kind_retain(e->kind),
                                     .ns = e->ns.p ? mem_strndup(e->ns.p, e->ns.n) : NULL,
                                     .name = mem_strndup(e->name.p, e->name.n),
                                     .request = txn->request,
                                     .body = doc_ref(e->body)};
    if (erasure_read(out->body, &out->erasure)) return 0;
    recorded_free(out);
    return error_set(err, E_CORRUPT, "the erasure of revision %" PRIu64 " is damaged", revision);
}

struct wanted {
    uint64_t revision;
    struct recorded_erasure *out;
    struct error *err;
    bool found;
};

static bool is_wanted(void *ctx, const struct txn *txn, uint64_t revision, const struct event *head)
{
    const struct wanted *w = ctx;
    (void)txn;
    return revision == w->revision && head->type == EVENT_ERASED;
}

static int take_wanted(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    struct wanted *w = ctx;
    int rc = recorded_from_event(w->out, head, txn, revision, e, w->err);
    w->found = !rc;
    return rc;
}

int recorded_find(struct recorded_erasure *out, struct str entry, uint64_t revision,
                  struct error *err)
{
    struct wanted w = {revision, out, err, false};
    int rc = entry_find(entry, is_wanted, take_wanted, &w, err);
    if (rc || w.found) return rc;
    return error_set(err, E_NOTFOUND, "the log has no erasure of revision %" PRIu64, revision);
}

/* The search skips damaged entries, so the entry that it finds may end before the revision. */
int recorded_load(struct recorded_erasure *out, struct store *s, uint64_t revision,
                  struct error *err)
{
    struct store_cursor *c;
    struct record r = {0};
    uint64_t index;
    int rc = store_find_revision(s, revision, &index, err);
    if (!rc) rc = store_cursor_open(s, index, &c, err);
    if (rc) return rc;
    store_cursor_pass_losses(c);
    while (!(rc = store_cursor_next(c, &r, err))) {
        if (r.first_revision) rc = recorded_find(out, r.payload, revision, err);
        if (r.first_revision && (rc != E_NOTFOUND || r.first_revision >= revision)) break;
    }
    store_cursor_close(c);
    return rc;
}

void recorded_free(struct recorded_erasure *r)
{
    kind_release(r->kind);
    mem_free(r->ns);
    mem_free(r->name);
    doc_unref(r->body);
    *r = (struct recorded_erasure){0};
}
