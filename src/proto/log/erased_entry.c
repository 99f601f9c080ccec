#include "proto/log/erased_entry.h"

#include "base/mem.h"
#include "proto/log/entry_bases.h"
#include "proto/log/event_internal.h"
#include "proto/log/split_status.h"

enum { FIELDS = 5 };

enum { FORMAT = 4 }; /* An erased entry is always written at the level of FEATURE_ERASURES. */

/* The first bytes of an erased entry. They are the header of a five-element array, the format, and the header of a
 * digest, which is where other entries have their timestamp. */
static const char beginning[] = {(char)(0x90 | FIELDS), FORMAT, (char)0xc4, sizeof(struct digest)};

const struct digest *erased_entry_chain(struct str bytes, struct digest *out)
{
    if (bytes.n < sizeof beginning + sizeof *out ||
        memcmp(bytes.p, beginning, sizeof beginning) != 0)
        return NULL;
    memcpy(out, bytes.p + sizeof beginning, sizeof *out);
    return out;
}

bool erased_entry_open(struct str bytes, struct erased_entry *out)
{
    struct digest chain;
    if (!erased_entry_chain(bytes, &chain)) return false;
    struct mp_cursor c = {bytes.p + sizeof beginning + sizeof chain, bytes.p + bytes.n};
    struct mp inner, versions, head;
    if (!mp_next(&c, &inner) || !mp_next(&c, &versions) || !mp_next(&c, &head) || c.p != c.end)
        return false;
    *out = (struct erased_entry){inner.s, versions, (uint64_t)mp_i64(head, 0)};
    return inner.type == MP_BIN && versions.type == MP_ARRAY && head.type == MP_INT &&
           !erased_entry_chain(inner.s, &chain);
}

bool erased_entry_lists_body(const struct erased_entry *e, uint64_t revision)
{
    mp_each(it, e->versions)
        if ((uint64_t)mp_i64(mp_at(it.value, 0), 0) == revision)
            return mp_at(it.value, 1).type != MP_NIL;
    return false;
}

/* This is the msgpack encoding of {"metadata": {"annotations": {ERASED_ANNOTATION: "not kept"}}}. */
#define EXPIRED_BODY                                                                               \
    STR("\x81\xa8metadata\x81\xab"                                                                 \
        "annotations\x81\xb3" ERASED_ANNOTATION "\xa8not kept")

struct doc *expired_body(const struct digest *was)
{
    return doc_new_erased(was, EXPIRED_BODY);
}

bool body_has_expired(const struct doc *body)
{
    return body && body->stored && str_eq(doc_bytes(body), EXPIRED_BODY);
}

struct doc *erased_version_doc(struct mp v)
{
    struct digest was;
    if (v.type == MP_BIN) return doc_load(v.s);
    struct str digest = mp_str(mp_at(v, 0));
    if (digest.n != sizeof was) return NULL;
    memcpy(&was, digest.p, sizeof was);
    return expired_body(&was);
}

/* --- writing --- */

void erased_entry_splice(struct str bytes, struct str part, struct str with, struct buf *out)
{
    struct erased_entry erased;
    const char *from = bytes.p, *rest = part.p + part.n;
    if (erased_entry_open(bytes, &erased)) {
        buf_append(out, bytes.p, sizeof beginning + sizeof(struct digest));
        mp_put_bin_head(out, erased.entry.n - part.n + with.n);
        from = erased.entry.p;
    }
    buf_append(out, from, (size_t)(part.p - from));
    buf_append(out, with.p, with.n);
    buf_append(out, rest, (size_t)(bytes.p + bytes.n - rest));
}

struct rewriting {
    struct doc_index needed;    /* The documents that the fold still uses. */
    struct erased_entry before; /* The parts of the entry if an earlier erasure has rewritten it. */
    /* A copy of the versions, from which a body is removed once it has taken the place of its original. */
    struct erased_version *versions;
    size_t count, next;
    /* If this is set, an event does not count as needing a document that it has already lost in an earlier erasure. */
    bool shared;
    bool in_place;
    /* For each version, the document whose place its body may take, or NULL. */
    struct doc **originals;
};

static const struct erased_version *version_of(struct rewriting *w, uint64_t revision)
{
    while (w->next < w->count && w->versions[w->next].revision < revision) w->next++;
    bool found = w->next < w->count && w->versions[w->next].revision == revision;
    return found ? &w->versions[w->next] : NULL;
}

static void need(struct rewriting *w, struct doc *d)
{
    if (d) doc_index_add(&w->needed, doc_ref(d));
}

static int note_needed(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    struct rewriting *w = ctx;
    const struct erased_version *v = version_of(w, revision);
    (void)head, (void)txn;
    if (!v || !v->body) need(w, e->body);
    if (!v || !v->status) need(w, e->status);
    if (w->in_place && v && v->body && e->body &&
        digest_equal(doc_digest(v->body), doc_digest(e->body)) &&
        !erased_entry_lists_body(&w->before, revision))
        w->originals[v - w->versions] = doc_ref(e->body);
    return 0;
}

struct rewritten_doc {
    struct listed_doc listed;
    struct str raw;
    bool stays;
    const struct doc *replacement; /* The erased body that takes its place, or NULL. */
};

/* Takes the body that replaces the document with this key out of the versions, and returns it. */
static const struct doc *take_replacement(struct rewriting *w, const struct digest *key)
{
    const struct doc *body = NULL;
    for (size_t i = 0; w->in_place && i < w->count; i++) {
        if (!w->originals[i] || !w->versions[i].body ||
            !digest_equal(doc_key(w->originals[i]), key))
            continue;
        body = w->versions[i].body;
        w->versions[i].body = NULL;
    }
    return body;
}

/* Decides whether a document is kept. The shared part (form) of split statuses is kept as long as any kept status uses
 * it. The entry has already been read successfully, so joining a status cannot fail. */
static void choose_doc(struct rewriting *w, struct rewritten_doc *all, struct rewritten_doc *d)
{
    buf_auto struct buf joined = BUF_INIT;
    bool split = d->listed.type == LISTED_SPLIT;
    d->stays |= d->listed.type == LISTED_DELTA;
    if (d->listed.type == LISTED_FORM || d->listed.type == LISTED_DELTA) return;
    if (split)
        split_status_join(all[d->listed.form].listed.bytes, d->listed.bytes, SIZE_MAX, &joined);
    struct str whole = split ? buf_str(&joined) : d->listed.bytes;
    struct digest digest = digest_of(whole.p, whole.n);
    d->stays = doc_index_find(&w->needed, &digest) != NULL;
    if (split && d->stays) all[d->listed.form].stays = true;
    if (!d->stays) d->replacement = take_replacement(w, &digest);
}

static void put_stored(const struct doc *d, struct buf *out)
{
    buf_auto struct buf form = BUF_INIT;
    doc_store(d, &form);
    mp_put_bin(out, form.data, form.len);
}

static bool put_docs(struct rewriting *w, struct mp docs, struct buf *out)
{
    mem_auto struct rewritten_doc *all = mem_zalloc(((size_t)docs.count + 1) * sizeof *all);
    uint32_t n = 0;
    for (struct mp_iter it = mp_items(docs); mp_iter_next(&it); n++) {
        struct mp_cursor c = {it.value.raw.p, it.value.raw.p + it.value.raw.n};
        if (!listed_doc_read(&c, &all[n].listed)) return false;
        all[n].raw = it.value.raw;
    }
    for (uint32_t i = 0; i < n; i++) choose_doc(w, all, &all[i]);
    mp_put_array(out, n);
    for (uint32_t i = 0; i < n; i++) {
        if (all[i].stays)
            buf_append(out, all[i].raw.p, all[i].raw.n);
        else if (all[i].replacement)
            put_stored(all[i].replacement, out);
        else
            mp_put_bin(out, "\x80", 1);
    }
    return true;
}

/* Copies the entry without the erased documents. Every document keeps its position, because events refer to documents
 * by index. */
static bool put_entry(struct rewriting *w, struct str entry, struct buf *out)
{
    struct mp all = mp_read(entry.p, entry.n);
    struct mp_iter it = mp_items(all);
    mp_put_array(out, all.count);
    for (uint32_t i = 0; i < all.count; i++) {
        if (!mp_iter_next(&it)) return false;
        if (i != ENTRY_DOCS) {
            mp_put(out, it.value);
            continue;
        }
        if (!put_docs(w, it.value, out)) return false;
    }
    return true;
}

static void put_version_doc(const struct doc *d, struct mp before, struct buf *out)
{
    if (!d && (before.type == MP_BIN || before.type == MP_ARRAY)) {
        mp_put(out, before);
    } else if (!d) {
        mp_put_nil(out);
    } else if (body_has_expired(d)) {
        mp_put_array(out, 1);
        mp_put_bin(out, doc_digest(d), sizeof(struct digest));
    } else {
        put_stored(d, out);
    }
}

static void put_version(uint64_t revision, const struct erased_version *v, struct mp before,
                        struct buf *out)
{
    mp_put_array(out, 3);
    mp_put_uint(out, revision);
    put_version_doc(v ? v->body : NULL, mp_at(before, 1), out);
    put_version_doc(v ? v->status : NULL, mp_at(before, 2), out);
}

/* Writes the new versions, merged in revision order with those that earlier erasures have left. */
static void put_versions(const struct erased_version *v, size_t count, struct mp before,
                         struct buf *out)
{
    uint32_t n = 0;
    size_t mark = mp_begin(out), i = 0;
    for (struct mp_iter it = mp_items(before); mp_iter_next(&it); n++) {
        uint64_t revision = (uint64_t)mp_i64(mp_at(it.value, 0), 0);
        for (; i < count && v[i].revision < revision; i++, n++)
            put_version(v[i].revision, &v[i], (struct mp){0}, out);
        bool same = i < count && v[i].revision == revision;
        put_version(revision, same ? &v[i++] : NULL, it.value, out);
    }
    for (; i < count; i++, n++) put_version(v[i].revision, &v[i], (struct mp){0}, out);
    mp_end_array(out, mark, n);
}

static int rewrite_with(struct rewriting *w, struct str bytes, const struct digest *chain,
                        uint64_t head, struct buf *out, struct error *err)
{
    buf_auto struct buf inner = BUF_INIT;
    if (!erased_entry_open(bytes, &w->before)) w->before = (struct erased_entry){.entry = bytes};
    struct str entry = w->before.entry;
    int rc =
        entry_find_with(w->shared ? bytes : entry, &deltas_as_empty, NULL, note_needed, w, err);
    if (!rc && !put_entry(w, entry, &inner)) rc = error_set(err, E_CORRUPT, "not an entry");
    if (rc) return rc;
    buf_append(out, beginning, sizeof beginning);
    buf_append(out, chain, sizeof *chain);
    mp_put_bin(out, inner.data, inner.len);
    put_versions(w->versions, w->count, w->before.versions, out);
    mp_put_uint(out, head);
    return 0;
}

static int rewrite(struct rewriting w, const struct erased_version *versions, struct str bytes,
                   const struct digest *chain, uint64_t head, struct buf *out, struct error *err)
{
    w.versions = mem_zalloc((w.count + 1) * sizeof *w.versions);
    w.originals = mem_zalloc((w.count + 1) * sizeof(struct doc *));
    for (size_t i = 0; i < w.count; i++) w.versions[i] = versions[i];
    int rc = rewrite_with(&w, bytes, chain, head, out, err);
    for (size_t i = 0; i < w.count; i++) doc_unref(w.originals[i]);
    mem_free(w.originals);
    mem_free(w.versions);
    doc_index_free(&w.needed);
    return rc;
}

int erased_entry_write(struct str bytes, const struct digest *chain, uint64_t head,
                       const struct erased_version *versions, size_t count, struct buf *out,
                       struct error *err)
{
    return rewrite((struct rewriting){.count = count}, versions, bytes, chain, head, out, err);
}

int erased_entry_write_shared(struct str bytes, const struct digest *chain, uint64_t head,
                              const struct erased_version *versions, size_t count, struct buf *out,
                              struct error *err)
{
    const struct rewriting w = {.count = count, .shared = true};
    return rewrite(w, versions, bytes, chain, head, out, err);
}

int erased_entry_write_in_place(struct str bytes, const struct digest *chain, uint64_t head,
                                const struct erased_version *versions, size_t count,
                                struct buf *out, struct error *err)
{
    const struct rewriting w = {.count = count, .shared = true, .in_place = true};
    return rewrite(w, versions, bytes, chain, head, out, err);
}
