#include "history/erasure/dependents.h"

#include "base/mem.h"
#include "proto/log/delta.h"
#include "proto/log/entry_bases.h"
#include "store/repair.h"

#include <inttypes.h>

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
    store_cursor_pass_losses(cursor);
    for (; index <= last && !(rc = store_cursor_next(cursor, &r, err)); index = r.index + 1)
        if (r.first_revision && entry_depends_on(r.payload, o))
            buf_append(revisions, &r.first_revision, sizeof r.first_revision);
    store_cursor_close(cursor);
    return rc;
}

/* --- making deltas whole --- */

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

static int lacks_base(const struct dependents *d, struct error *err)
{
    return error_set(err, E_CORRUPT, "a delta of entry %" PRIu64 " does not match its base",
                     d->index);
}

struct dependent *dependents_of_entry(const struct dependents *d, struct str erased,
                                      uint32_t *count)
{
    struct listed_docs before = listed_docs_of(d->entry), after = listed_docs_of(erased);
    struct dependent *all = mem_zalloc(((size_t)before.count + 1) * sizeof *all);
    for (*count = 0; listed_docs_next(&before) && listed_docs_next(&after); ++*count)
        all[*count] = (struct dependent){.before = before.doc,
                                         .after = after.doc,
                                         .raw = after.raw,
                                         .was_expanded = before.doc.type == LISTED_DELTA &&
                                                         after.doc.type == LISTED_WHOLE};
    for (struct dependent *it = all; it < all + *count; it++) {
        const struct delta_base *base = &it->before.base;
        /* Fields are erased only from bodies. */
        bool is_spared = base->is_status && d->erasure->fields.type == MP_ARRAY;
        if (it->was_expanded && base->index)
            it->loses_base = !is_spared && listed_doc_depends_on(&it->before, d->object.kind,
                                                                 d->object.ns, d->object.name);
        else if (it->was_expanded)
            it->loses_base = base->number >= *count ||
                             !str_eq(all[base->number].before.bytes, all[base->number].after.bytes);
    }
    return all;
}

/* Stores a new document with the stored form of a base. One in the same entry must be whole in `after`. */
static int base_get(const struct dependents *d, const struct dependent *all, uint32_t count,
                    const struct delta_base *base, struct doc **out, struct error *err)
{
    if (base->index) return log_documents_base(d->documents, d->store, base, out, err);
    if (base->number >= count || all[base->number].after.type != LISTED_WHOLE)
        return lacks_base(d, err);
    *out = doc_new(all[base->number].after.bytes.p, all[base->number].after.bytes.n);
    return 0;
}

/* Appends the entry with `docs` as the elements of its list of documents. */
static void put_with_docs(struct str entry, const struct dependent *all, uint32_t count,
                          struct str docs, struct buf *out)
{
    if (!count) {
        buf_append(out, entry.p, entry.n);
        return;
    }
    const char *start = all[0].raw.p, *end = all[count - 1].raw.p + all[count - 1].raw.n;
    erased_entry_splice(entry, (struct str){start, (size_t)(end - start)}, docs, out);
}

static int put_whole(const struct dependents *d, const struct dependent *all, uint32_t count,
                     const struct listed_doc *delta, struct buf *out, struct error *err)
{
    doc_auto struct doc *base = NULL;
    int rc = base_get(d, all, count, &delta->base, &base, err);
    if (rc) return rc;
    doc_auto struct doc *whole = listed_delta_apply(delta, doc_bytes(base));
    if (!whole) return lacks_base(d, err);
    doc_put_bin(whole, out);
    return 0;
}

int dependents_expand(const struct dependents *d, struct buf *out, struct error *err)
{
    const struct erased_object *o = &d->object;
    uint32_t count;
    buf_auto struct buf docs = BUF_INIT;
    mem_auto struct dependent *all = dependents_of_entry(d, d->entry, &count);
    mem_auto bool *is_used = mem_zalloc((size_t)listed_docs_of(d->entry).count + 1);
    struct used_deltas used = {{note_used}, o, is_used};
    int rc = count ? entry_find_with(d->entry, &used.resolver, is_of_erased_object, pass_event,
                                     &used, err)
                   : 0;
    for (uint32_t i = 0; !rc && i < count; i++) {
        const struct listed_doc *doc = &all[i].before;
        if (doc->type == LISTED_DELTA &&
            (is_used[i] || !doc->base.index || listed_doc_depends_on(doc, o->kind, o->ns, o->name)))
            rc = put_whole(d, all, count, doc, &docs, err);
        else
            buf_append(&docs, all[i].raw.p, all[i].raw.n);
    }
    if (!rc) put_with_docs(d->entry, all, count, buf_str(&docs), out);
    return rc;
}

/* --- making them deltas again --- */

/* Sets *out to the base that an expanded document gets, and returns false if it stays whole. `listed` is its element of
 * the erasure's `bases`, or MP_END. *out may point into `description`. */
static bool base_choose(const struct dependents *d, const struct dependent *doc, struct mp listed,
                        struct buf *description, struct delta_base *out)
{
    if (listed.type != MP_END) {
        *out = (struct delta_base){.number = (uint32_t)mp_i64(mp_at(listed, 1), 0),
                                   .index = (uint64_t)mp_i64(mp_at(listed, 2), 0),
                                   .kind_key = str_of(kind_pod->key),
                                   .ns = d->object.ns,
                                   .name = mp_str(mp_at(listed, 3))};
        return listed.count > 1;
    }
    *out = doc->before.base;
    if (!doc->loses_base) return true;
    if (!out->index || d->erasure->fields.type != MP_ARRAY) return false;
    erasure_base_put(d->erasure, out->erasure, description);
    out->erasure = buf_str(description);
    return true;
}

/* Appends the document as a delta, unless that would save less than half, as for the leader's deltas. */
static bool put_delta(struct str target, struct delta_base from, const struct doc *base,
                      struct buf *out)
{
    buf_auto struct buf erased = BUF_INIT, delta = BUF_INIT;
    struct str source = listed_delta_source(&from, doc_bytes(base), &erased);
    if (!delta_make(source, target, target.n / 2, &delta)) return false;
    from.checksum = listed_delta_checksum(source);
    listed_delta_put(&(struct listed_doc){.bytes = buf_str(&delta),
                                          .size = (uint32_t)target.n,
                                          .checksum = listed_delta_checksum(target),
                                          .base = from},
                     out);
    return true;
}

int dependents_encode(const struct dependents *d, struct str erased, struct mp bases,
                      struct buf *out, struct error *err)
{
    uint32_t count;
    buf_auto struct buf docs = BUF_INIT;
    mem_auto struct dependent *all = dependents_of_entry(d, erased, &count);
    struct mp_iter next = mp_items(bases);
    bool has_next = mp_iter_next(&next);
    size_t delta_bytes = 0;
    for (uint32_t i = 0; i < count; i++) delta_bytes += all[i].after.size;
    for (uint32_t i = 0; i < count; i++) {
        buf_auto struct buf description = BUF_INIT;
        doc_auto struct doc *base = NULL;
        struct str target = all[i].after.bytes;
        struct delta_base from;
        struct mp listed =
            has_next && mp_i64(mp_at(next.value, 0), -1) == i ? next.value : (struct mp){0};
        if (listed.type != MP_END) has_next = mp_iter_next(&next);
        bool has_base = all[i].was_expanded && target.n >= DELTA_DOCUMENT_MIN &&
                        delta_bytes + target.n <= DELTA_BYTES_MAX &&
                        base_choose(d, &all[i], listed, &description, &from);
        int rc = has_base ? base_get(d, all, count, &from, &base, err) : 0;
        if (rc) return rc;
        if (has_base && put_delta(target, from, base, &docs)) {
            all[i].after.type = LISTED_DELTA;
            delta_bytes += target.n;
        } else {
            buf_append(&docs, all[i].raw.p, all[i].raw.n);
        }
    }
    put_with_docs(erased, all, count, buf_str(&docs), out);
    return 0;
}
