/* Writes whole states as records of a keyframe, and restores them.
 *
 *   ["w", cluster, requests, format, erasures]   once, first; the last two may be missing
 *   ["d", document]            as doc_store writes it; before the first object that uses it
 *   ["o", object]
 *   ["p", revision, body]      the last event PastDropped, if there is one
 *
 * A base keyframe has records about the past before these (proto/log/kept_change.h). */
#include "actors/world/world_internal.h"

#include "actors/world/world_edit.h"
#include "base/arena.h"
#include "base/mem.h"
#include "proto/log/kept_change.h"

#include <stdio.h>
#include <stdlib.h>

struct image_writer {
    world_record_fn *sink;
    void *ctx;
    struct map written; /* documents by digest */
    struct arena *keys; /* of `written`: a status may exist only while it is written */
    struct buf record;
};

static int image_put(struct image_writer *iw, struct error *err)
{
    int rc = iw->sink(iw->ctx, buf_str(&iw->record), err);
    buf_clear(&iw->record);
    return rc;
}

static int image_put_doc(struct image_writer *iw, struct doc *d, struct error *err)
{
    if (!d || map_get(&iw->written, doc_key(d), sizeof(struct digest))) return 0;
    struct digest *key = arena_new_of(iw->keys, struct digest);
    *key = *doc_key(d);
    map_put(&iw->written, key, sizeof *key, key);
    mp_put_array(&iw->record, 2);
    mp_put_z(&iw->record, "d");
    if (d->stored) {
        buf_auto struct buf form = BUF_INIT;
        doc_store(d, &form);
        mp_put_bin(&iw->record, form.data, form.len);
    } else {
        mp_put_bin(&iw->record, d->bytes, d->len);
    }
    return image_put(iw, err);
}

static int image_put_whole(struct image_writer *iw, const struct object *o, struct error *err)
{
    int rc = image_put_doc(iw, o->body, err);
    if (!rc) rc = image_put_doc(iw, status_doc(o->status), err);
    if (rc) return rc;
    buf_auto struct buf encoded = BUF_INIT;
    object_encode(o, &encoded);
    mp_put_array(&iw->record, 2);
    mp_put_z(&iw->record, "o");
    mp_put_bin(&iw->record, encoded.data, encoded.len);
    return image_put(iw, err);
}

static int image_put_object(struct image_writer *iw, struct object *o, struct error *err)
{
    struct object *whole = object_whole(o);
    int rc = image_put_whole(iw, whole, err);
    object_unref(whole);
    return rc;
}

static void image_put_erasures(const struct world_image *image, struct buf *out)
{
    const uint64_t *revisions = (const uint64_t *)image->erasures.data;
    size_t count = image->erasures.len / sizeof *revisions;
    mp_put_array(out, (uint32_t)count);
    for (size_t i = 0; i < count; i++) mp_put_uint(out, revisions[i]);
}

static int kind_order(const void *left, const void *right)
{
    const struct object *a = *(struct object *const *)left, *b = *(struct object *const *)right;
    return (a->id->kind->index > b->id->kind->index) - (a->id->kind->index < b->id->kind->index);
}

/* Kind by kind, as the definition of a custom one has to come before its objects. */
static int image_put_objects(struct image_writer *iw, struct world_image *image, struct error *err)
{
    struct object **taken = image->objects, **kept = image->objects + image->taken,
                  **end = image->objects + image->count;
    int rc = 0;
    qsort(kept, (size_t)(end - kept), sizeof(struct object *), kind_order);
    for (struct object **middle = kept; !rc && (taken < middle || kept < end);) {
        bool next_kept = kept < end && (taken == middle || kind_order(kept, taken) < 0);
        rc = image_put_object(iw, next_kept ? *kept++ : *taken++, err);
    }
    return rc;
}

static int image_put_drop(struct image_writer *iw, const struct last_drop *drop, struct error *err)
{
    mp_put_array(&iw->record, 3);
    mp_put_z(&iw->record, "p");
    mp_put_uint(&iw->record, drop->revision);
    mp_put_bin(&iw->record, drop->body->bytes, drop->body->len);
    return image_put(iw, err);
}

int world_image_write(struct world_image *image, world_record_fn *sink, void *ctx,
                      struct error *err)
{
    struct image_writer iw = {.sink = sink, .ctx = ctx, .keys = arena_new()};
    bool first = image->format <= LOG_FORMAT_FIRST;
    bool erased = image->erasures.len;
    mp_put_array(&iw.record, first ? 3 : 4 + erased);
    mp_put_z(&iw.record, "w");
    mp_put_z(&iw.record, image->cluster);
    mp_put_raw(&iw.record, buf_str(&image->requests));
    if (!first) mp_put_uint(&iw.record, image->format);
    if (!first && erased) image_put_erasures(image, &iw.record);
    int rc = image_put(&iw, err);
    if (!rc && image->drop.body) rc = image_put_drop(&iw, &image->drop, err);
    if (!rc) rc = image_put_objects(&iw, image, err);
    map_free(&iw.written);
    arena_free(iw.keys);
    buf_free(&iw.record);
    return rc;
}

static struct doc *find_doc(void *ctx, const struct digest *key)
{
    return doc_ref(doc_index_find(ctx, key));
}

/* Documents and objects are restored in batches, because computing many digests at once is faster. */
enum { RESTORED_AT_ONCE = 64 };
struct restoring {
    struct world *world;
    struct doc_index index;
    struct doc *docs[RESTORED_AT_ONCE];
    struct buf objects;                  /* encoded */
    size_t starts[RESTORED_AT_ONCE + 1]; /* of each, and the end of the last */
    size_t doc_count, object_count;
};

static int restore_waiting(struct restoring *r, struct error *err)
{
    struct object *objects[RESTORED_AT_ONCE];
    size_t count = 0;
    int rc = 0;
    docs_digest(r->docs, r->doc_count);
    for (size_t i = 0; i < r->doc_count; i++) doc_index_add(&r->index, r->docs[i]);
    for (; !rc && count < r->object_count; count += !rc) {
        struct str bytes = {r->objects.data + r->starts[count],
                            r->starts[count + 1] - r->starts[count]};
        rc = object_decode_unsealed(bytes, find_doc, &r->index, &objects[count], err);
    }
    if (count) objects_seal(objects, count);
    for (size_t i = 0; i < count; i++) {
        const char *kind = objects[i]->id->kind->key;
        if (!world_put(r->world, objects[i]))
            rc = error_set(err, E_CORRUPT, "the keyframe holds one of the %s twice", kind);
    }
    r->doc_count = r->object_count = 0;
    buf_clear(&r->objects);
    return rc;
}

static int restore_record(struct restoring *r, struct str record, struct error *err)
{
    struct world *w = r->world;
    struct mp v = mp_read(record.p, record.n);
    struct mp tag = mp_at(v, 0), value = mp_at(v, 1);
    if (mp_is(tag, "o")) {
        buf_reserve(&r->objects, 1);
        buf_append(&r->objects, mp_str(value).p, mp_str(value).n);
        r->starts[++r->object_count] = r->objects.len;
        return r->object_count == RESTORED_AT_ONCE ? restore_waiting(r, err) : 0;
    }
    if (mp_is(tag, "d")) {
        struct doc *d = doc_load(mp_str(value));
        if (!d) return error_set(err, E_CORRUPT, "a document of the keyframe is damaged");
        r->docs[r->doc_count++] = d;
        return r->doc_count == RESTORED_AT_ONCE ? restore_waiting(r, err) : 0;
    }
    if (mp_is(tag, "w")) {
        struct str cluster = mp_str(value);
        snprintf(w->cluster, sizeof w->cluster, "%.*s", STR_ARGS(cluster));
        w->format = (uint64_t)mp_i64(mp_at(v, 3), LOG_FORMAT_FIRST);
        for (struct mp_iter it = mp_items(mp_at(v, 4)); mp_iter_next(&it);) {
            uint64_t revision = (uint64_t)mp_i64(it.value, 0);
            buf_append(&w->erasures, &revision, sizeof revision);
        }
        return requests_decode(w->requests, mp_at(v, 2), err);
    }
    if (mp_is(tag, "p") && !w->drop.body && (w->drop.body = doc_load(mp_str(mp_at(v, 2))))) {
        w->drop.revision = (uint64_t)mp_i64(value, 0);
        return 0;
    }
    if (base_record_is(tag)) return 0;
    return error_set(err, E_CORRUPT, "the keyframe holds a record of an unknown type");
}

static int restore_all(struct world *w, world_source_fn *next, void *ctx, struct error *err)
{
    struct restoring r = {.world = w};
    struct str record;
    int rc = 0;
    while (!rc && (rc = next(ctx, &record, err)) == 0) rc = restore_record(&r, record, err);
    if (rc == E_NOTFOUND) rc = restore_waiting(&r, err);
    if (!rc) doc_index_share(&r.index, &w->docs);
    while (r.doc_count) doc_unref(r.docs[--r.doc_count]);
    doc_index_free(&r.index);
    buf_free(&r.objects);
    return rc;
}

int world_restore(struct world *w, uint64_t revision, uint64_t index, int64_t time_ms,
                  world_source_fn *next, void *ctx, const struct digest *expect, struct error *err)
{
    world_clear(w);
    int rc = restore_all(w, next, ctx, err);
    if (rc) return rc;
    world_share_statuses(w);
    w->revision = revision;
    for (unsigned i = 0; i < w->kind_count; i++) w->kinds[i].changed = revision;
    w->index = index;
    w->time_ms = time_ms;
    if (expect && !digest_equal(expect, &w->digest)) {
        char want[DIGEST_HEX], got[DIGEST_HEX];
        digest_hex(expect, want);
        digest_hex(&w->digest, got);
        return error_set(err, E_CORRUPT,
                         "the loaded state has digest %s, but the keyframe was written with %s",
                         got, want);
    }
    world_tell_restored(w);
    return 0;
}
