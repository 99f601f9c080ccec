#include "proto/object/doc.h"

#include "base/hash.h"
#include "base/mem.h"
#include "proto/codec/mp_pairs.h"
#include "proto/object/doc_allocate.h"
#include "proto/object/doc_split.h"

#include <assert.h>
#include <sched.h>

struct doc *doc_allocate(size_t n)
{
    assert(n <= UINT32_MAX);
    struct doc *d = mem_alloc(sizeof *d + n);
    *d = (struct doc){.refs = 1, .len = (uint32_t)n};
    return d;
}

struct doc *doc_new(const void *bytes, size_t n)
{
    struct doc *d = doc_allocate(n);
    memcpy(d->own, bytes, n);
    return d;
}

struct doc *doc_whole(const struct doc *d)
{
    if (!d || !d->part_count) return doc_ref((struct doc *)d);
    struct digest_part pieces[DOC_PIECES_MAX];
    struct doc *whole = doc_allocate(d->len);
    char *to = whole->own;
    for (size_t i = 0, count = doc_pieces(d, pieces); i < count; to += pieces[i++].n)
        memcpy(to, pieces[i].bytes, pieces[i].n);
    return whole;
}

/* Advances an iterator over the document's root past the first pair if that is the metadata. With managedFields, the
 * metadata is half of a typical body, so its end is searched only once. */
static void doc_skip_metadata(const struct doc *d, struct mp_iter *it)
{
    atomic_uint *cached = &((struct doc *)d)->metadata_end;
    uint32_t end = atomic_load_explicit(cached, memory_order_relaxed);
    if (!end) {
        struct mp_cursor c = it->c;
        struct str key;
        if (!mp_take_short_str(&c, &key) || !str_is(key, "metadata") || !mp_skip(&c, 1)) return;
        end = (uint32_t)(c.p - d->own);
        atomic_store_explicit(cached, end, memory_order_relaxed);
    }
    it->c.p = d->own + end;
    it->left--;
}

struct mp doc_path(const struct doc *d, const char *dotted)
{
    if (d && d->part_count) return doc_split_path(d, dotted);
    struct mp_iter it = mp_items(doc_root(d));
    /* Testing the first letter is enough, since skipping is only an optimization. */
    if (d && it.map && it.left && *dotted != 'm') doc_skip_metadata(d, &it);
    return mp_path_in(it, dotted);
}

void doc_put(const struct doc *d, struct buf *out)
{
    struct digest_part pieces[DOC_PIECES_MAX];
    buf_reserve(out, d->len);
    for (size_t i = 0, count = doc_pieces(d, pieces); i < count; i++)
        buf_append(out, pieces[i].bytes, pieces[i].n);
}

void doc_put_bin(const struct doc *d, struct buf *out)
{
    mp_put_bin_head(out, d->len);
    doc_put(d, out);
}

/* Claims the job of computing the document's digest. Returns false if it has already been claimed. */
static bool doc_begin_digest(struct doc *d)
{
    unsigned char none = DOC_DIGEST_NONE;
    return atomic_load_explicit(&d->has_digest, memory_order_relaxed) == none &&
           atomic_compare_exchange_strong(&d->has_digest, &none, DOC_DIGEST_BEGUN);
}

static void doc_end_digest(struct doc *d)
{
    atomic_store_explicit(&d->has_digest, DOC_DIGEST_DONE, memory_order_release);
}

void docs_digest(struct doc *const *docs, size_t n)
{
    enum { AT_ONCE = 32 };
    struct digest_part pieces[AT_ONCE][DOC_PIECES_MAX];
    struct digest_job jobs[AT_ONCE];
    struct doc *begun[AT_ONCE];
    size_t count = 0;
    for (; n > AT_ONCE; docs += AT_ONCE, n -= AT_ONCE) docs_digest(docs, AT_ONCE);
    for (size_t i = 0; i < n; i++) {
        if (!docs[i] || !doc_begin_digest(docs[i])) continue;
        jobs[count] = (struct digest_job){pieces[count], doc_pieces(docs[i], pieces[count]),
                                          &docs[i]->own_digest};
        begun[count++] = docs[i];
    }
    if (count) digest_many(jobs, count);
    for (size_t i = 0; i < count; i++) doc_end_digest(begun[i]);
}

const struct digest *doc_make_digest(const struct doc *d)
{
    /* Casting away const is safe, because callers cannot observe when the digest is computed. */
    struct doc *own = (struct doc *)d;
    if (doc_begin_digest(own)) {
        struct digest_part pieces[DOC_PIECES_MAX];
        own->own_digest = digest_of_parts(pieces, doc_pieces(d, pieces));
        doc_end_digest(own);
    }
    /* If another thread is computing the digest, this loop waits for it, which takes less than a microsecond for a
     * typical document. */
    while (atomic_load_explicit(&own->has_digest, memory_order_acquire) != DOC_DIGEST_DONE)
        sched_yield();
    return &own->own_digest;
}

/* This must be called before any other thread can see the document. */
static void doc_set_digest(struct doc *d, const struct digest *digest)
{
    d->own_digest = *digest;
    atomic_init(&d->has_digest, DOC_DIGEST_DONE);
}

struct doc *doc_from_buf(struct buf *b)
{
    struct doc *d = doc_new(b->data, b->len);
    buf_clear(b);
    return d;
}

struct doc *doc_empty(void)
{
    return doc_new("\x80", 1);
}

struct doc *doc_new_placeholder(const struct digest *of)
{
    struct doc *d = doc_empty();
    doc_set_digest(d, of);
    return d;
}

struct doc *doc_new_erased(const struct digest *was, struct str kept)
{
    buf_auto struct buf form = BUF_INIT;
    struct doc *d = doc_new(kept.p, kept.n);
    doc_set_digest(d, was);
    d->stored = mem_new(struct digest);
    doc_store(d, &form);
    *d->stored = digest_of(form.data, form.len);
    return d;
}

void doc_store(const struct doc *d, struct buf *out)
{
    if (d->stored) {
        mp_put_array(out, 2);
        mp_put_bin(out, doc_digest(d), sizeof(struct digest));
    }
    doc_put(d, out);
}

struct doc *doc_load(struct str stored)
{
    if (!mp_valid(stored.p, stored.n)) return NULL;
    struct mp v = mp_whole(stored.p, stored.n), was = mp_at(v, 0), kept = mp_at(v, 1);
    struct digest digest;
    if (v.type == MP_MAP) return doc_new(stored.p, stored.n);
    if (v.type != MP_ARRAY || v.count != 2 || was.type != MP_BIN || was.s.n != sizeof digest ||
        kept.type != MP_MAP)
        return NULL;
    memcpy(&digest, was.s.p, sizeof digest);
    return doc_new_erased(&digest, kept.raw);
}

struct doc *doc_ref(struct doc *d)
{
    if (d) atomic_fetch_add_explicit(&d->refs, 1, memory_order_relaxed);
    return d;
}

void doc_unref(struct doc *d)
{
    /* The acquire-release ordering ensures that this thread's reads of the bytes happen before the document is freed,
     * possibly by another thread. */
    if (!d || atomic_fetch_sub_explicit(&d->refs, 1, memory_order_acq_rel) != 1) return;
    if (d->view) d->view_free(d->view);
    if (d->part_count) doc_split_release(d);
    mem_free(d->stored);
    mem_free(d);
}

/* Compares two documents of the same length piece by piece, since they may be split at different places. */
static bool doc_pieces_equal(const struct doc *a, const struct doc *b)
{
    struct digest_part of_a[DOC_PIECES_MAX], of_b[DOC_PIECES_MAX], *x = of_a, *y = of_b;
    doc_pieces(a, of_a);
    doc_pieces(b, of_b);
    for (size_t left = a->len, n; left; left -= n) {
        while (!x->n) x++;
        while (!y->n) y++;
        n = x->n < y->n ? x->n : y->n;
        if (x->bytes != y->bytes && memcmp(x->bytes, y->bytes, n) != 0) return false;
        *x = (struct digest_part){(const char *)x->bytes + n, x->n - n};
        *y = (struct digest_part){(const char *)y->bytes + n, y->n - n};
    }
    return true;
}

bool doc_equal(const struct doc *a, const struct doc *b)
{
    if (a == b) return true;
    if (!a || !b || a->len != b->len || !a->stored != !b->stored) return false;
    if (a->part_count || b->part_count) return doc_pieces_equal(a, b);
    return memcmp(a->own, b->own, a->len) == 0 &&
           (!a->stored || digest_equal(doc_digest(a), doc_digest(b)));
}

bool doc_same_at(const struct doc *a, const struct doc *b, const char *dotted)
{
    if (a == b) return true;
    doc_auto struct doc *x = doc_whole(a);
    doc_auto struct doc *y = doc_whole(b);
    return dotted ? mp_same(doc_path(x, dotted), doc_path(y, dotted))
                  : mp_same(doc_root(x), doc_root(y));
}

/* The result is never 0, which stands for a hash that has not been computed. */
static uint32_t hash_content(struct str bytes)
{
    return (uint32_t)hash_bytes(bytes.p, bytes.n) | 1;
}

static uint64_t hash_widen(uint32_t hash)
{
    return hash * UINT64_C(0x9e3779b97f4a7c15) ^ hash;
}

static uint64_t doc_hash(const void *item)
{
    struct doc *d = (struct doc *)item;
    uint32_t hash = atomic_load_explicit(&d->hash, memory_order_relaxed);
    if (!hash) {
        hash = hash_content(doc_identity(d));
        atomic_store_explicit(&d->hash, hash, memory_order_relaxed);
    }
    return hash_widen(hash);
}

static bool doc_has_bytes(const void *item, const void *key)
{
    return str_eq(doc_identity(item), *(const struct str *)key);
}

static bool doc_is(const void *item, const void *key)
{
    return doc_equal(item, key);
}

void docs_remember(struct docs *table, struct doc *given, struct doc *known)
{
    doc_unref(table->last[1].given);
    doc_unref(table->last[1].known);
    table->last[1] = table->last[0];
    table->last[0].given = doc_ref(given);
    table->last[0].known = doc_ref(known);
}

static void docs_forget_last(struct docs *table)
{
    for (int i = 0; i < 2; i++) {
        doc_unref(table->last[i].given);
        doc_unref(table->last[i].known);
        table->last[i].given = table->last[i].known = NULL;
    }
}

struct doc *docs_recall(struct docs *table, const struct doc *given)
{
    for (int i = 0; i < 2; i++)
        // NOLINTNEXTLINE(clang-analyzer-unix.Malloc): `known` is not freed while the table holds its reference
        if (given == table->last[i].given) return doc_ref(table->last[i].known);
    return NULL;
}

static struct doc *docs_add(struct docs *table, struct doc *d)
{
    hash_set_add(&table->by_bytes, doc_hash(d), doc_ref(d));
    d->interned = true;
    return d;
}

struct doc *docs_intern(struct docs *table, struct doc *d)
{
    if (!d || d->interned) return d;
    struct doc *known = docs_recall(table, d);
    if (!known) {
        table->by_bytes.hash = doc_hash;
        known = doc_ref(hash_set_find(&table->by_bytes, doc_hash(d), doc_is, d));
        if (!known) return docs_add(table, d);
        docs_remember(table, d, known);
    }
    doc_unref(d);
    return known;
}

struct doc *docs_intern_bytes(struct docs *table, struct str bytes)
{
    uint32_t hash = hash_content(bytes);
    table->by_bytes.hash = doc_hash;
    struct doc *known = hash_set_find(&table->by_bytes, hash_widen(hash), doc_has_bytes, &bytes);
    if (known) return doc_ref(known);
    struct doc *d = doc_new(bytes.p, bytes.n);
    atomic_init(&d->hash, hash);
    return docs_add(table, d);
}

void docs_sweep(struct docs *table, size_t steps)
{
    docs_forget_last(table);
    if (steps > table->by_bytes.cap) steps = table->by_bytes.cap;
    while (steps--) {
        if (table->sweep_at >= table->by_bytes.cap) table->sweep_at = 0;
        size_t ahead = (table->sweep_at + 8) & (table->by_bytes.cap - 1);
        __builtin_prefetch(hash_set_at(&table->by_bytes, ahead));
        struct doc *d = hash_set_at(&table->by_bytes, table->sweep_at++);
        if (!d || atomic_load_explicit(&d->refs, memory_order_acquire) != 1) continue;
        hash_set_remove(&table->by_bytes, doc_hash(d), d);
        d->interned = false;
        doc_unref(d);
    }
}

void docs_free(struct docs *table)
{
    struct doc *d;
    docs_forget_last(table);
    for (size_t i = 0; (d = hash_set_next(&table->by_bytes, &i));) {
        d->interned = false;
        doc_unref(d);
    }
    hash_set_free(&table->by_bytes);
}

struct doc *doc_index_add(struct doc_index *x, struct doc *d)
{
    struct doc *known = doc_index_find(x, doc_key(d));
    if (!known) map_put(&x->by_key, doc_key(d), sizeof(struct digest), d);
    if (known) doc_unref(d);
    return known ? known : d;
}

struct doc *doc_index_find(const struct doc_index *x, const struct digest *key)
{
    return map_get(&x->by_key, key, sizeof *key);
}

void doc_index_share(const struct doc_index *x, struct docs *table)
{
    struct doc *d;
    for (size_t i = 0; (d = map_next(&x->by_key, &i));)
        if (atomic_load_explicit(&d->refs, memory_order_acquire) > 2)
            doc_unref(docs_intern(table, doc_ref(d)));
}

void doc_index_free(struct doc_index *x)
{
    struct doc *d;
    for (size_t i = 0; (d = map_next(&x->by_key, &i));) doc_unref(d);
    map_free(&x->by_key);
}
