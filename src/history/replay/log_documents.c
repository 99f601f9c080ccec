#include "history/replay/log_documents.h"

#include "actors/objects/world/world_bases.h"
#include "base/background.h"
#include "base/hash.h"
#include "history/replay/replay.h"
#include "proto/log/delta.h"
#include "store/keyframe/keyframe.h"
#include "store/lookup.h"
#include "store/repair.h"

#include <inttypes.h>

/* Whole documents and deltas have this much space each. A whole document takes one lookup to read again, so it must not
 * displace deltas, which take many. */
enum { CACHED_BYTES = 24 << 20 };

struct document_place {
    uint64_t index, number;
    /* For a document from the base keyframe, a hash of its object's name, and otherwise 0. Objects that shared a
     * document in a dropped entry differ there if it was erased for only one of them. */
    uint64_t object;
};

/* A whole document in its stored form, or a delta. Once a delta has been used, its base is the whole document that
 * starts its chain. */
struct cached_document {
    struct list link;
    struct document_place place;
    struct listed_doc listed; /* Its strings point into `bytes`. */
    bool is_valid;            /* This whole document has been validated. */
    size_t size;
    char bytes[];
};

struct document_cache {
    struct map by_place;
    struct cached_list {
        struct list by_use;
        size_t bytes;
    } whole, deltas;
    struct world *base_state; /* The state before the log, or NULL until it is needed. */
    bool must_not_wait, reads_all;
    uint64_t lost_end; /* The end of the final hole at which the last chain has broken, or 0. */
    /* A second cache, whose base state is that of the first keyframe after a final hole, or NULL. */
    struct document_cache *after_loss;
};

/* --- the cache --- */

static struct cached_list *cache_list_of(struct document_cache *c, const struct cached_document *d)
{
    return d->listed.type == LISTED_DELTA ? &c->deltas : &c->whole;
}

static void cache_remove(struct document_cache *c, struct cached_document *d)
{
    background_yield();
    map_del(&c->by_place, &d->place, sizeof d->place);
    list_remove(&d->link);
    cache_list_of(c, d)->bytes -= d->size;
    mem_free(d);
}

static void cache_trim(struct document_cache *c, size_t bytes)
{
    while (c->whole.bytes > bytes)
        cache_remove(c, container_of(list_shift(&c->whole.by_use), struct cached_document, link));
    while (c->deltas.bytes > bytes)
        cache_remove(c, container_of(list_shift(&c->deltas.by_use), struct cached_document, link));
}

static char *move_text(struct str *text, char *to)
{
    if (text->p) text->p = memcpy(to, text->p, text->n);
    return to + text->n;
}

/* Adds a copy of the document, which replaces any other at its place. */
static struct cached_document *cache_put(struct document_cache *c, struct document_place place,
                                         const struct listed_doc *listed)
{
    struct cached_document *old = map_get(&c->by_place, &place, sizeof place);
    size_t size = sizeof *old + listed->bytes.n + listed->base.kind_key.n + listed->base.ns.n +
                  listed->base.name.n + listed->base.erasure.n;
    struct cached_document *d = mem_alloc(size);
    *d = (struct cached_document){.place = place, .listed = *listed, .size = size};
    char *rest = move_text(&d->listed.base.erasure, move_text(&d->listed.bytes, d->bytes));
    char *names = move_text(&d->listed.base.kind_key, rest);
    move_text(&d->listed.base.name, move_text(&d->listed.base.ns, names));
    if (!d->listed.base.index) d->listed.base.index = place.index;
    if (old) cache_remove(c, old);
    map_put(&c->by_place, &d->place, sizeof d->place, d);
    list_push(&cache_list_of(c, d)->by_use, &d->link);
    cache_list_of(c, d)->bytes += size;
    return d;
}

static struct cached_document *cache_get(struct document_cache *c, struct document_place place)
{
    struct cached_document *d = map_get(&c->by_place, &place, sizeof place);
    if (!d) return NULL;
    list_remove(&d->link);
    list_push(&cache_list_of(c, d)->by_use, &d->link);
    return d;
}

static void cache_put_entry(struct document_cache *c, const struct record *r)
{
    enum { LIKELY_BYTES_MAX = 16 << 10 };
    for (struct listed_docs it = listed_docs_of(r->payload); listed_docs_next(&it);) {
        const struct document_place place = {r->index, it.next - 1, 0};
        bool is_likely = it.doc.type == LISTED_DELTA ||
                         (it.doc.type == LISTED_WHOLE && it.doc.bytes.n >= DELTA_DOCUMENT_MIN);
        if (is_likely && it.doc.bytes.n < LIKELY_BYTES_MAX &&
            !map_get(&c->by_place, &place, sizeof place))
            cache_put(c, place, &it.doc);
    }
}

static struct document_cache *cache_new(void)
{
    struct document_cache *c = mem_new(struct document_cache);
    list_init(&c->whole.by_use);
    list_init(&c->deltas.by_use);
    return c;
}

static void cache_free(struct document_cache *c)
{
    if (!c) return;
    cache_trim(c, 0);
    map_free(&c->by_place);
    world_free(c->base_state);
    mem_free(c);
}

void log_documents_clear(struct log_documents *d)
{
    if (d->cache) cache_free(d->cache->after_loss);
    cache_free(d->cache);
    d->cache = NULL;
}

bool log_documents_hold_state(const struct log_documents *d)
{
    return d->cache && (d->cache->base_state || d->cache->after_loss);
}

/* --- following a chain --- */

static int wrong_base(uint64_t index, struct error *err)
{
    error_set(err, E_CORRUPT, "entry %" PRIu64 " lacks a document that later entries refer to",
              index);
    return E_CORRUPT;
}

/* The records' checksums and that of the result are verified, so the hash chain need not be computed. */
static int load_from_log(struct document_cache *c, struct store *s, struct document_place place,
                         struct cached_document **out, struct error *err)
{
    struct store_cursor *cursor;
    struct record r = {0};
    int rc = store_cursor_open(s, place.index, &cursor, err);
    if (rc) return rc;
    store_cursor_trust_chain(cursor);
    store_cursor_read_few(cursor);
    rc = store_cursor_next(cursor, &r, err);
    if (rc == E_CORRUPT) c->lost_end = store_cursor_loss(cursor).last;
    struct listed_docs it = listed_docs_of(r.payload);
    while (it.next <= place.number && listed_docs_next(&it)) continue;
    if (rc == E_NOTFOUND || (!rc && it.next <= place.number)) rc = wrong_base(place.index, err);
    if (!rc) *out = cache_put(c, place, &it.doc);
    if (!rc && c->reads_all) cache_put_entry(c, &r);
    store_cursor_close(cursor);
    return rc;
}

static int load_base(struct document_cache *c, struct store *s, const struct delta_base *base,
                     struct cached_document **out, struct error *err)
{
    bool is_dropped = c->base_state && base->index <= c->base_state->index && base->kind_key.p;
    const struct document_place place = {base->index, base->number,
                                         is_dropped ? hash_bytes(base->name.p, base->name.n) : 0};
    if ((*out = cache_get(c, place))) return 0;
    if (c->must_not_wait) return E_BUSY;
    if (!is_dropped) return load_from_log(c, s, place, out, err);
    doc_auto struct doc *d = world_base_stored(c->base_state, base);
    if (!d) return wrong_base(place.index, err);
    *out = cache_put(c, place, &(struct listed_doc){.bytes = doc_bytes(d)});
    return 0;
}

/* Replaces *d with a delta that has the same base as `parent`. */
static int skip_parent(struct document_cache *c, const struct cached_document *parent,
                       struct cached_document **d, struct error *err)
{
    buf_auto struct buf composed = BUF_INIT;
    struct listed_doc direct = (*d)->listed;
    if (!delta_compose(parent->listed.bytes, direct.bytes, direct.size, &composed))
        return wrong_base(parent->place.index, err);
    direct.bytes = buf_str(&composed);
    direct.base = parent->listed.base;
    *d = cache_put(c, (*d)->place, &direct);
    return 0;
}

/* Replaces the delta *d, whose base is `root`, with its result. */
static int make_whole(struct document_cache *c, const struct cached_document *root,
                      struct cached_document **d, struct error *err)
{
    doc_auto struct doc *whole = listed_delta_apply(&(*d)->listed, root->listed.bytes);
    if (!whole) return wrong_base(root->place.index, err);
    *d = cache_put(c, (*d)->place, &(struct listed_doc){.bytes = doc_bytes(whole)});
    return 0;
}

/* Builds the stored form of `wanted`, which is `root` itself or a delta from it. It is validated unless it is erased,
 * in which case doc_load validates it. */
static bool build_from(struct cached_document *root, const struct cached_document *wanted,
                       struct doc **out)
{
    struct str whole = root->listed.bytes, none = {0};
    doc_auto struct doc *d =
        wanted == root ? doc_new(whole.p, whole.n) : listed_delta_apply(&wanted->listed, whole);
    if (!d) return false;
    if (!listed_doc_is_erased(doc_bytes(d))) {
        if (d->len == whole.n && !root->is_valid) root->is_valid = listed_doc_is_valid(whole, none);
        if (!listed_doc_is_valid(doc_bytes(d), root->is_valid ? whole : none)) return false;
    }
    *out = doc_ref(d);
    return true;
}

static int build_document(struct document_cache *c, struct store *s, struct cached_document *wanted,
                          struct doc **out, struct error *err)
{
    struct cached_document *chain[DELTA_DEPTH_MAX + 1];
    size_t depth = 0;
    int rc = 0;
    for (chain[0] = wanted; chain[depth]->listed.type == LISTED_DELTA; depth++) {
        if (depth == DELTA_DEPTH_MAX) return wrong_base(chain[depth]->place.index, err);
        if ((rc = load_base(c, s, &chain[depth]->listed.base, &chain[depth + 1], err))) return rc;
    }
    struct cached_document *root = chain[depth];
    for (size_t i = depth; !rc && i > 1; i--) {
        /* Two deltas cannot be composed if fields must be erased between them, so the chain starts again there. */
        const struct delta_base *base = &chain[i - 2]->listed.base;
        if (!base->erasure.n || base->checksum == chain[i - 1]->listed.checksum)
            rc = skip_parent(c, chain[i - 1], &chain[i - 2], err);
        else if (!(rc = make_whole(c, root, &chain[i - 1], err)))
            root = chain[i - 1];
    }
    if (rc) return rc;
    return build_from(root, chain[0], out) ? 0 : wrong_base(root->place.index, err);
}

static int load_base_state(struct document_cache *c, struct store *s, struct error *err)
{
    struct keyframe_place base;
    struct replay *r;
    int rc = keyframe_find_base(s, &base, err);
    if (rc == E_NOTFOUND)
        return error_set(err, E_CORRUPT, "the state before the start of the log is missing");
    if (!rc) rc = replay_open(&r, s, base.revision, err);
    if (rc) return rc;
    world_free(c->base_state);
    c->base_state = replay_finish(r);
    return 0;
}

/* Starts over from the files, because an erasure or a drop may have replaced the entries of the chain, including the
 * one that the caller has read. `why` is the result of the first attempt. */
static int build_again(struct document_cache *c, struct store *s, struct document_place place,
                       int why, struct doc **out, struct error *err)
{
    struct cached_document *wanted = NULL;
    cache_trim(c, 0);
    int rc = why == E_GONE ? load_base_state(c, s, err) : 0;
    if (!rc && c->base_state && place.index <= c->base_state->index)
        return error_set(err, E_GONE, "the oldest history was dropped during the query; try again");
    if (!rc) rc = load_from_log(c, s, place, &wanted, err);
    return rc ? rc : build_document(c, s, wanted, out, err);
}

static struct document_cache *cache_of(struct log_documents *d)
{
    if (!d->cache) d->cache = cache_new();
    cache_trim(d->cache, CACHED_BYTES);
    d->cache->lost_end = 0;
    d->cache->must_not_wait = d->must_not_wait;
    d->cache->reads_all = d->reads_all;
    return d->cache;
}

/* A keyframe after a loss still has the documents that were current then, and later deltas can build on those. Returns
 * the cache that takes its bases from there, or NULL if the last chain has not broken at a loss. */
static struct document_cache *cache_after_loss(struct document_cache *c, struct store *s)
{
    struct keyframe *k;
    struct replay *r;
    if (!c->lost_end) return NULL;
    if (!c->after_loss || c->after_loss->lost_end != c->lost_end) {
        if (keyframe_find_from(s, c->lost_end, &k, NULL)) return NULL;
        const uint64_t revision = keyframe_meta(k)->revision;
        keyframe_close(k);
        if (replay_open(&r, s, revision, NULL)) return NULL;
        cache_free(c->after_loss);
        c->after_loss = cache_new();
        c->after_loss->base_state = replay_finish(r);
        c->after_loss->lost_end = c->lost_end;
    }
    cache_trim(c->after_loss, CACHED_BYTES);
    return c->after_loss;
}

static int build_result(struct log_documents *d, struct store *s, struct document_place place,
                        const struct listed_doc *delta, struct doc **out, struct error *err)
{
    struct document_cache *c = cache_of(d);
    struct cached_document *wanted = cache_get(c, place);
    if (!wanted || wanted->listed.type != LISTED_DELTA ||
        wanted->listed.checksum != delta->checksum)
        wanted = cache_put(c, place, delta);
    int rc = build_document(c, s, wanted, out, err);
    if (rc != E_GONE && rc != E_CORRUPT) return rc;
    if (d->must_not_wait) return E_BUSY;
    rc = build_again(c, s, place, rc, out, err);
    struct document_cache *later = rc == E_CORRUPT ? cache_after_loss(c, s) : NULL;
    if (later && later->base_state->index < place.index &&
        !build_document(later, s, cache_put(later, place, delta), out, NULL))
        rc = 0;
    if (rc || listed_delta_checksum(doc_bytes(*out)) == delta->checksum) return rc;
    return error_set(err, E_CONFLICT, "old values were erased during the query; try again");
}

/* Stores a new reference to the result of the entry's delta with this number. */
static int log_documents_resolve(struct log_documents *d, struct store *s, uint64_t index,
                                 uint32_t number, const struct listed_doc *delta, struct doc **out,
                                 struct error *err)
{
    doc_auto struct doc *stored = NULL;
    int rc = build_result(d, s, (struct document_place){index, number, 0}, delta, &stored, err);
    if (rc) return rc;
    *out = listed_doc_is_erased(doc_bytes(stored)) ? doc_load(doc_bytes(stored)) : doc_ref(stored);
    return *out ? 0 : wrong_base(index, err);
}

static int build_base(struct document_cache *c, struct store *s, const struct delta_base *base,
                      struct doc **out, struct error *err)
{
    struct cached_document *wanted = NULL;
    int rc = load_base(c, s, base, &wanted, err);
    return rc ? rc : build_document(c, s, wanted, out, err);
}

int log_documents_base(struct log_documents *d, struct store *s, const struct delta_base *base,
                       struct doc **out, struct error *err)
{
    struct document_cache *c = cache_of(d);
    int rc = build_base(c, s, base, out, err);
    if (rc != E_GONE && rc != E_CORRUPT) return rc;
    cache_trim(c, 0);
    rc = rc == E_GONE ? load_base_state(c, s, err) : 0;
    if (!rc) rc = build_base(c, s, base, out, err);
    struct document_cache *later = rc == E_CORRUPT ? cache_after_loss(c, s) : NULL;
    return later && !build_base(later, s, base, out, NULL) ? 0 : rc;
}

/* --- reading entries --- */

struct log_resolver {
    struct delta_resolver resolver;
    struct log_documents *documents;
    struct store *store;
    uint64_t index;
};

static int resolve_in_log(struct delta_resolver *self, uint32_t number,
                          const struct listed_doc *delta, struct doc **out, struct error *err)
{
    const struct log_resolver *r = container_of(self, struct log_resolver, resolver);
    struct log_documents *d = r->documents;
    struct error why = {0};
    int rc = log_documents_resolve(d, r->store, r->index, number, delta, out, &why);
    if (!rc) return 0;
    if (rc != E_CORRUPT || !d->left_out) return error_set(err, rc, "%s", why.text);
    error_wrap(&why, d->cache->lost_end ? E_GONE : rc,
               "changes that are stored as differences from a damaged entry");
    d->left_out_deltas++;
    d->left_out(d->ctx, &why);
    return DELTA_LEFT_OUT;
}

int log_documents_read(struct log_documents *d, struct store *s, const struct record *r,
                       entry_wants_fn *wants, entry_event_fn *fn, void *ctx, struct error *err)
{
    struct log_resolver resolver = {{resolve_in_log}, d, s, r->index};
    if (d->reads_all) cache_put_entry(cache_of(d), r);
    return entry_find_with(r->payload, d->omits_deltas ? &deltas_as_empty : &resolver.resolver,
                           wants, fn, ctx, err);
}

void log_documents_preload(struct log_documents *d, struct store *s, uint64_t index)
{
    struct store_cursor *cursor;
    struct record r;
    if (store_cursor_open(s, index, &cursor, NULL)) return;
    struct listed_docs it = {0};
    d->must_not_wait = false;
    if (!store_cursor_next(cursor, &r, NULL)) it = listed_docs_of(r.payload);
    for (uint32_t i = 0; listed_docs_next(&it); i++) {
        struct doc *whole;
        if (listed_doc_has_earlier_base(&it.doc) &&
            !log_documents_resolve(d, s, index, i, &it.doc, &whole, NULL))
            doc_unref(whole);
    }
    store_cursor_close(cursor);
}
