#include "history/erasure/dependents.h"

#include "base/mem.h"
#include "proto/log/entry_bases.h"
#include "proto/log/erased_entry.h"

static bool entry_depends_on(struct str entry, const struct erased_object *o)
{
    for (struct listed_docs it = listed_docs_of(entry); listed_docs_next(&it);)
        if (listed_doc_depends_on(&it.doc, o->kind, o->ns, o->name)) return true;
    return false;
}

int dependents_find(struct store *s, const struct erased_object *o, uint64_t from, uint64_t to,
                    struct buf *revisions, struct error *err)
{
    struct store_cursor *cursor;
    struct record r;
    uint64_t index, last;
    int rc = store_find_revision(s, from, &index, err);
    if (!rc) rc = store_find_revision(s, to, &last, err);
    if (!rc) rc = store_cursor_open(s, index, &cursor, err);
    if (rc) return rc;
    for (; index <= last && !(rc = store_cursor_next(cursor, &r, err)); index++)
        if (r.first_revision && entry_depends_on(r.payload, o))
            buf_append(revisions, &r.first_revision, sizeof r.first_revision);
    store_cursor_close(cursor);
    return rc;
}

/* A resolver that only notes which deltas the object's events use. */
struct used_deltas {
    struct delta_resolver resolver;
    const struct erased_object *object;
    bool *is_used;
};

static int note_used(struct delta_resolver *self, uint32_t number, const struct listed_doc *delta,
                     struct doc **out, struct error *err)
{
    container_of(self, struct used_deltas, resolver)->is_used[number] = true;
    return deltas_as_empty.resolve(&deltas_as_empty, number, delta, out, err);
}

static bool is_of_erased_object(void *ctx, const struct txn *txn, uint64_t revision,
                                const struct event *e)
{
    const struct erased_object *o = ((struct used_deltas *)ctx)->object;
    (void)txn, (void)revision;
    return e->kind == o->kind && str_eq(e->name, o->name) && str_eq(e->ns, o->ns);
}

static int pass_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e)
{
    (void)ctx, (void)head, (void)txn, (void)revision, (void)e;
    return 0;
}

int dependents_expand(struct log_documents *documents, struct store *s, const struct record *r,
                      const struct erased_object *o, struct buf *out, struct error *err)
{
    struct listed_docs it = listed_docs_of(r->payload);
    const char *start = it.at.p;
    buf_auto struct buf docs = BUF_INIT;
    mem_auto bool *is_used = mem_zalloc((size_t)it.count + 1);
    struct used_deltas used = {{note_used}, o, is_used};
    int rc = it.count ? entry_find_with(r->payload, &used.resolver, is_of_erased_object, pass_event,
                                        &used, err)
                      : 0;
    for (uint32_t i = 0; !rc && listed_docs_next(&it); i++) {
        doc_auto struct doc *whole = NULL;
        if (it.doc.type == LISTED_DELTA &&
            (is_used[i] || !it.doc.base.index ||
             listed_doc_depends_on(&it.doc, o->kind, o->ns, o->name)))
            rc = log_documents_resolve(documents, s, r->index, i, &it.doc, &whole, err);
        if (whole)
            doc_put_bin(whole, &docs);
        else
            buf_append(&docs, it.raw.p, it.raw.n);
    }
    if (!rc)
        erased_entry_splice(r->payload, (struct str){start, (size_t)(it.at.p - start)},
                            buf_str(&docs), out);
    return rc;
}
