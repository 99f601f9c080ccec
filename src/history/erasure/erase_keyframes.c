/* Applies erasures to keyframes. This covers the object versions in a keyframe, in the format of
 * actors/objects/world/world_image.c, and the versions in the changes that a base keyframe retains ("kept changes"). */
#include "base/mem.h"
#include "history/erasure/erasure_internal.h"
#include "proto/log/kept_deltas.h"
#include "store/keyframe/keyframe.h"

struct keyframe_change {
    const struct recorded_erasure *erasures;
    size_t count;
    uint64_t revision; /* The revision of the keyframe. */
    /* Placeholders for the documents that are erased from at least one object. */
    struct doc_index wanted;
    /* The contents of the `wanted` documents, plus all documents that are already erased or are being erased. */
    struct doc_index docs;
    /* The documents in `docs` that have been written to the new file, by key. */
    struct map written;
    bool in_kept; /* At least one kept change has a document to erase. */
    struct keyframe_writer *writer;
    /* Packed changes are all packed again, so that no delta keeps or needs erased bytes. */
    struct kept_deltas unpacking, packing;
    struct buf unpacked;
};

/* Returns whether the erasure lists the document with this digest. */
static bool names_document(const struct erasure *e, const struct digest *d)
{
    mp_each(it, e->others)
        if (it.value.s.n == sizeof *d && memcmp(it.value.s.p, d, sizeof *d) == 0) return true;
    mp_each(entries, e->entries)
        mp_each(v, mp_at(entries.value, 2))
            for (uint32_t i = 1; i <= 2; i++) {
                struct mp named = mp_at(v.value, i);
                if (named.type == MP_BIN && memcmp(named.s.p, d, sizeof *d) == 0) return true;
            }
    return false;
}

static bool is_target(const struct keyframe_change *c, const struct recorded_erasure *r,
                      const struct object_reference *o)
{
    return c->revision < r->revision && str_is(o->kind_key, r->kind->key) &&
           o->revision <= r->erasure.head && str_is(o->name, r->name) &&
           str_eq(o->ns, str_of(r->ns ? r->ns : ""));
}

/* Returns a new reference to what remains of one of the object's documents after the erasures. */
static struct doc *document_left(const struct keyframe_change *c, const struct object_reference *o,
                                 struct doc *d, bool is_status)
{
    struct doc *left = doc_ref(d);
    for (size_t i = 0; d && i < c->count; i++) {
        const struct recorded_erasure *r = &c->erasures[i];
        if (!is_target(c, r, o) || !names_document(&r->erasure, doc_digest(d))) continue;
        /* Fields are erased only from bodies, even if a status has the same bytes. */
        if (is_status && r->erasure.fields.type == MP_ARRAY) continue;
        struct doc *next =
            is_status ? erasure_keep_status(left) : erasure_keep_body(&r->erasure, left);
        doc_unref(left);
        left = next;
    }
    return left;
}

static struct doc *document_find(void *ctx, const struct digest *key)
{
    const struct keyframe_change *c = ctx;
    return doc_ref(doc_index_find(&c->docs, key));
}

/* Returns a new reference to the document in c->docs, or a placeholder if it is not there. A placeholder suffices
 * because such documents are copied to the new file unchanged. */
static struct doc *document_find_any(void *ctx, const struct digest *key)
{
    struct doc *d = document_find(ctx, key);
    return d ? d : doc_new_placeholder(key);
}

/* --- kept changes --- */

/* Sets *out to a new reference to the version after the erasures, or to NULL if there is no version. Sets *lost if
 * anything was erased. For kept changes, the erasures apply regardless of the keyframe's revision. */
static int version_left(const struct keyframe_change *c, struct mp version, struct object **out,
                        bool *lost, struct error *err)
{
    const struct keyframe_change any = {.erasures = c->erasures, .count = c->count};
    struct object_reference names;
    int rc = kept_version_read(version, out, err);
    if (!rc && *out) rc = object_peek(mp_str(mp_at(version, 0)), &names, err);
    if (rc || !*out) return rc;
    struct object *o = *out;
    struct doc *body = document_left(&any, &names, o->body, false),
               *status = document_left(&any, &names, status_doc(o->status), true);
    *lost |= !digest_equal(doc_key(body), &names.body) ||
             (status && !digest_equal(doc_key(status), &names.status));
    doc_unref(o->body);
    o->body = body;
    status_replace(&o->status, status);
    return 0;
}

/* Appends the record of a kept change after the erasures, or nothing if the record is unaffected. */
static int kept_left(const struct keyframe_change *c, const struct kept_change *kept,
                     struct buf *out, struct error *err)
{
    struct object *before = NULL, *after = NULL;
    bool lost = false;
    int rc = version_left(c, kept->before, &before, &lost, err);
    if (!rc) rc = version_left(c, kept->after, &after, &lost, err);
    if (!rc && lost) kept_change_write(kept, before, after, out);
    object_unref(before);
    object_unref(after);
    return rc;
}

static bool is_kept_change(struct str record)
{
    struct kept_change kept;
    return kept_record_is_packed(record) || kept_change_open(record, &kept);
}

/* Makes *record the whole record of the kept change after the erasures. It is in `left` if they affect the change. */
static int kept_record_left(struct keyframe_change *c, struct str *record, struct buf *left,
                            struct error *err)
{
    struct kept_change kept;
    int rc = kept_deltas_unpack(&c->unpacking, record, &c->unpacked, err);
    if (!rc && kept_change_open(*record, &kept)) rc = kept_left(c, &kept, left, err);
    if (left->len) *record = buf_str(left);
    return rc;
}

static int look_at_kept(struct keyframe_change *c, struct str record, struct error *err)
{
    buf_auto struct buf left = BUF_INIT;
    int rc = c->in_kept ? 0 : kept_record_left(c, &record, &left, err);
    if (left.len) c->in_kept = true;
    return rc;
}

static int rewrite_kept(struct keyframe_change *c, struct str record, struct error *err)
{
    buf_auto struct buf left = BUF_INIT, packed = BUF_INIT;
    struct kept_change kept;
    bool packs = kept_record_is_packed(record);
    int rc = kept_record_left(c, &record, &left, err);
    if (!rc && packs && kept_change_open(record, &kept))
        kept_deltas_pack(&c->packing, &kept, NULL, &packed);
    return rc ? rc : keyframe_add(c->writer, packed.len ? buf_str(&packed) : record, err);
}

/* --- finding what has to change --- */

static bool loses(struct keyframe_change *c, const struct object_reference *o,
                  const struct digest *key, bool is_status)
{
    struct doc *known = document_find(c, key), *left = NULL;
    bool lost = false;
    if (known) {
        left = document_left(c, o, known, is_status);
        lost = !digest_equal(doc_key(left), key);
    }
    for (size_t i = 0; !known && !lost && i < c->count; i++)
        lost = is_target(c, &c->erasures[i], o) && names_document(&c->erasures[i].erasure, key);
    doc_unref(known);
    doc_unref(left);
    return lost;
}

static void want(struct keyframe_change *c, const struct digest *key)
{
    doc_index_add(&c->wanted, doc_new_placeholder(key));
}

static void look_at_erased(struct keyframe_change *c, struct str stored)
{
    struct doc *d = doc_load(stored);
    if (d) doc_index_add(&c->docs, d);
}

static int look(void *ctx, struct str record, struct error *err)
{
    struct keyframe_change *c = ctx;
    struct mp v = mp_read(record.p, record.n), value = mp_at(v, 1);
    struct object_reference o;
    if (is_kept_change(record)) return look_at_kept(c, record, err);
    if (mp_is(mp_at(v, 0), "d") && mp_read(value.s.p, value.s.n).type == MP_ARRAY)
        look_at_erased(c, value.s);
    if (!mp_is(mp_at(v, 0), "o")) return 0;
    int rc = object_peek(value.s, &o, err);
    bool target = false;
    for (size_t i = 0; !rc && i < c->count; i++) target |= is_target(c, &c->erasures[i], &o);
    if (target && loses(c, &o, &o.body, false)) want(c, &o.body);
    if (target && o.has_status && loses(c, &o, &o.status, true)) want(c, &o.status);
    return rc;
}

static int look_at_all(struct store *s, struct keyframe_change *c, struct error *err)
{
    struct keyframe *k;
    struct str record;
    int rc = keyframe_open(s, c->revision, &k, err);
    /* The keyframe has been deleted in the meantime. */
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    /* The state in a keyframe taken after the last erasure has no old values, so only its base records, which hold the
     * kept changes, are inspected. */
    bool older = c->revision < c->erasures[c->count - 1].revision;
    while (!rc && keyframe_meta(k)->revision == c->revision &&
           !(rc = keyframe_next(k, &record, err)) &&
           (older || base_record_is_tag(mp_at(mp_read(record.p, record.n), 0))))
        rc = look(c, record, err);
    keyframe_close(k);
    return rc == E_NOTFOUND ? 0 : rc;
}

/* --- rewriting the keyframe --- */

static int put_record(struct keyframe_change *c, const char *tag, struct str bytes,
                      struct error *err)
{
    buf_auto struct buf record = BUF_INIT;
    mp_put_array(&record, 2);
    mp_put_z(&record, tag);
    mp_put_bin(&record, bytes.p, bytes.n);
    return keyframe_add(c->writer, buf_str(&record), err);
}

static bool is_wanted(const struct keyframe_change *c, const struct digest *key)
{
    return doc_index_find(&c->wanted, key) != NULL;
}

/* Writes a document unless it has already been written or copied through. `key` identifies the document before the
 * erasure. */
static int put_document(struct keyframe_change *c, struct doc *d, const struct digest *key,
                        struct error *err)
{
    buf_auto struct buf form = BUF_INIT;
    bool passed_on = d && digest_equal(doc_key(d), key) && !is_wanted(c, key);
    if (!d || passed_on || map_get(&c->written, doc_key(d), sizeof(struct digest))) return 0;
    struct doc *held = doc_index_add(&c->docs, doc_ref(d));
    map_put(&c->written, doc_key(held), sizeof(struct digest), held);
    doc_store(d, &form);
    return put_record(c, "d", buf_str(&form), err);
}

/* Writes an object whose documents were held back. The documents are written first, either unchanged or in their erased
 * form. */
static int put_object(struct keyframe_change *c, const struct object_reference *names,
                      struct str bytes, struct error *err)
{
    struct object *o;
    buf_auto struct buf encoded = BUF_INIT;
    int rc = object_decode(bytes, document_find_any, c, &o, err);
    if (rc) return rc;
    struct digest before = o->digest;
    struct doc *body = document_left(c, names, o->body, false),
               *status = document_left(c, names, status_doc(o->status), true);
    doc_unref(o->body);
    o->body = body;
    status_replace(&o->status, status);
    object_seal(o);
    if (!digest_equal(&before, &o->digest))
        rc = error_set(err, E_INVALID, "the erasure would change the state in a snapshot");
    if (!rc) rc = put_document(c, o->body, &names->body, err);
    if (!rc) rc = put_document(c, status_doc(o->status), &names->status, err);
    object_encode(o, &encoded);
    if (!rc) rc = put_record(c, "o", buf_str(&encoded), err);
    object_unref(o);
    return rc;
}

/* A document that is erased from some object is held back rather than dropped, because other objects may still use
 * it. */
static int rewrite_document(struct keyframe_change *c, struct str record, struct str stored,
                            struct error *err)
{
    struct doc *d = doc_load(stored);
    if (!d) return error_set(err, E_CORRUPT, "a document of the snapshot is damaged");
    if (is_wanted(c, doc_key(d))) {
        doc_index_add(&c->docs, d);
        return 0;
    }
    doc_unref(d);
    return keyframe_add(c->writer, record, err);
}

static int rewrite_record(void *ctx, struct str record, struct keyframe_writer *w,
                          struct error *err)
{
    struct keyframe_change *c = ctx;
    struct mp v = mp_read(record.p, record.n);
    struct str value = mp_str(mp_at(v, 1));
    struct object_reference o;
    c->writer = w;
    if (is_kept_change(record)) return rewrite_kept(c, record, err);
    if (mp_is(mp_at(v, 0), "d")) return rewrite_document(c, record, value, err);
    if (!mp_is(mp_at(v, 0), "o")) return keyframe_add(w, record, err);
    int rc = object_peek(value, &o, err);
    if (rc) return rc;
    bool held = is_wanted(c, &o.body) || (o.has_status && is_wanted(c, &o.status));
    return held ? put_object(c, &o, value, err) : keyframe_add(w, record, err);
}

int erase_in_keyframes(struct store *s, uint64_t first, const struct recorded_erasure *erasures,
                       size_t count, struct error *err)
{
    uint64_t *revisions = NULL;
    size_t n = 0;
    int rc = keyframe_list(s, &revisions, &n, err);
    for (size_t i = 0; !rc && i < n; i++) {
        if (revisions[i] < first) continue;
        struct keyframe_change c = {.erasures = erasures, .count = count, .revision = revisions[i]};
        rc = look_at_all(s, &c, err);
        kept_deltas_free(&c.unpacking);
        if (!rc && (c.wanted.by_key.count || c.in_kept))
            rc = keyframe_rewrite(s, c.revision, rewrite_record, &c, err);
        kept_deltas_free(&c.unpacking);
        kept_deltas_free(&c.packing);
        buf_free(&c.unpacked);
        map_free(&c.written);
        doc_index_free(&c.docs);
        doc_index_free(&c.wanted);
    }
    mem_free(revisions);
    return rc;
}
