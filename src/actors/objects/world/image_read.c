/* Reads the records of a keyframe into a world. The record format is described in world_image.c. */
#include "actors/objects/world/image_read.h"

#include "actors/objects/world/world_check.h"
#include "actors/objects/world/world_edit.h"
#include "actors/objects/world/world_internal.h"
#include "base/expensive.h"
#include "base/mem.h"
#include "proto/log/kept_change.h"
#include "proto/object/doc_split.h"

#include <stdio.h>

/* A piece holds enough records to compute many digests in one batch, which is faster. */
enum { PIECE_RECORDS = 128, PIECE_BYTES = 128 << 10 };

struct image_piece {
    struct doc *docs[PIECE_RECORDS];
    struct object_reference objects[PIECE_RECORDS];
    struct str others[PIECE_RECORDS];
    size_t doc_count, object_count, other_count;
};

/* In the buffer, each record is preceded by its length. */
int image_gather(struct image_source *s, struct error *err)
{
    buf_clear(&s->bytes);
    for (int i = 0; !s->ended && i < PIECE_RECORDS && s->bytes.len < PIECE_BYTES; i++) {
        struct str record;
        int rc = s->next(s->ctx, &record, err);
        s->ended = rc == E_NOTFOUND;
        if (s->ended) break;
        if (rc) return rc;
        buf_append(&s->bytes, &record.n, sizeof record.n);
        if (record.n) buf_append(&s->bytes, record.p, record.n);
    }
    return s->bytes.len ? 0 : E_NOTFOUND;
}

static int piece_add(struct image_piece *p, struct str record, struct error *err)
{
    struct mp v = mp_read(record.p, record.n);
    struct mp tag = mp_at(v, 0), value = mp_at(v, 1);
    if (mp_is(tag, "o")) return object_peek(mp_str(value), &p->objects[p->object_count++], err);
    if (!mp_is(tag, "d")) {
        p->others[p->other_count++] = record;
        return 0;
    }
    struct doc *d = p->docs[p->doc_count++] = doc_load(mp_str(value));
    return d ? 0 : error_set(err, E_CORRUPT, "a document of the snapshot is damaged");
}

int image_piece_read(struct image_piece **out, struct str bytes, struct error *err)
{
    struct image_piece *p = mem_alloc(sizeof *p);
    p->doc_count = p->object_count = p->other_count = 0;
    for (size_t at = 0, n; at < bytes.n; at += sizeof n + n) {
        memcpy(&n, bytes.p + at, sizeof n);
        int rc = piece_add(p, (struct str){bytes.p + at + sizeof n, n}, err);
        if (!rc) continue;
        image_piece_free(p);
        return rc;
    }
    docs_digest(p->docs, p->doc_count);
    *out = p;
    return 0;
}

void image_piece_free(struct image_piece *p)
{
    while (p->doc_count) doc_unref(p->docs[--p->doc_count]);
    mem_free(p);
}

static int restore_other(struct world *w, struct str record, struct error *err)
{
    struct mp v = mp_read(record.p, record.n);
    struct mp tag = mp_at(v, 0), value = mp_at(v, 1);
    if (mp_is(tag, "w")) {
        struct str cluster = mp_str(value);
        snprintf(w->cluster, sizeof w->cluster, "%.*s", STR_ARGS(cluster));
        w->format = (uint64_t)mp_i64(mp_at(v, 3), LEVEL_FIRST);
        mp_each(it, mp_at(v, 4)) {
            uint64_t revision = (uint64_t)mp_i64(it.value, 0);
            buf_append(&w->erasures, &revision, sizeof revision);
        }
        return requests_decode(w->requests, mp_at(v, 2), err);
    }
    if (mp_is(tag, "p") && !w->drop.body && (w->drop.body = doc_load(mp_str(mp_at(v, 2))))) {
        w->drop.revision = (uint64_t)mp_i64(value, 0);
        return 0;
    }
    if (base_record_is_tag(tag)) return 0;
    return error_set(err, E_CORRUPT, "the snapshot holds a record of an unknown type");
}

static struct doc *find_doc(void *ctx, const struct digest *key)
{
    return doc_ref(doc_index_find(ctx, key));
}

static int restore_objects(struct world *w, struct doc_index *docs, const struct image_piece *p,
                           struct error *err)
{
    struct object *objects[PIECE_RECORDS];
    size_t count = 0;
    int rc = 0;
    for (size_t i = 0; i < p->object_count; i++)
        if (p->objects[i].name.n > ACTOR_NAME_MAX || p->objects[i].revision > w->revision)
            return error_set(err, E_CORRUPT,
                             "one of the snapshot's %.*s has an impossible name or revision",
                             STR_ARGS(p->objects[i].kind_key));
    for (; !rc && count < p->object_count; count += !rc)
        rc = object_from_reference(&p->objects[count], find_doc, docs, &objects[count], err);
    for (size_t i = 0; i < count; i++)
        if (objects[i]->id->kind == kind_pod)
            objects[i]->body = doc_index_intern_pod(docs, &w->docs, objects[i]->body);
    if (count) objects_seal(objects, count);
    for (size_t i = 0; i < count; i++) {
        if (!world_put(w, objects[i]))
            rc = error_set(err, E_CORRUPT, "the snapshot holds one of the %.*s twice",
                           STR_ARGS(p->objects[i].kind_key));
    }
    return rc;
}

static int restore_all(struct world *w, image_piece_fn *next, void *ctx, struct error *err)
{
    struct doc_index docs = {0};
    struct image_piece *p;
    int rc = 0;
    while (!rc && !(rc = next(ctx, &p, err))) {
        for (size_t i = 0; !rc && i < p->other_count; i++) rc = restore_other(w, p->others[i], err);
        for (size_t i = 0; i < p->doc_count; i++) doc_index_add(&docs, p->docs[i]);
        p->doc_count = 0;
        if (!rc) rc = restore_objects(w, &docs, p, err);
        image_piece_free(p);
    }
    if (rc == E_NOTFOUND) doc_index_share(&docs, &w->docs);
    doc_index_free(&docs);
    return rc == E_NOTFOUND ? 0 : rc;
}

int world_restore_pieces(struct world *w, uint64_t revision, uint64_t index, int64_t time_ms,
                         image_piece_fn *next, void *ctx, const struct digest *expect,
                         struct error *err)
{
    world_clear(w);
    w->revision = revision;
    int rc = restore_all(w, next, ctx, err);
    if (rc) return rc;
    world_share_statuses(w);
    world_mark_changed(w, revision);
    w->index = index;
    w->time_ms = time_ms;
    if (expect && !digest_equal(expect, &w->digest)) {
        char want[DIGEST_HEX], got[DIGEST_HEX];
        digest_hex(expect, want);
        digest_hex(&w->digest, got);
        return error_set(err, E_CORRUPT,
                         "the loaded state has digest %s, but the snapshot was written with %s",
                         got, want);
    }
    run_expensive(world_check(w));
    world_notify_restored(w);
    return 0;
}

static int next_piece(void *ctx, struct image_piece **out, struct error *err)
{
    struct image_source *s = ctx;
    int rc = image_gather(s, err);
    return rc ? rc : image_piece_read(out, buf_str(&s->bytes), err);
}

int world_restore(struct world *w, uint64_t revision, uint64_t index, int64_t time_ms,
                  world_source_fn *next, void *ctx, const struct digest *expect, struct error *err)
{
    struct image_source s = {.next = next, .ctx = ctx};
    int rc = world_restore_pieces(w, revision, index, time_ms, next_piece, &s, expect, err);
    buf_free(&s.bytes);
    return rc;
}
