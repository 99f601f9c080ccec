#include "api/network/record_index.h"

#include "base/mem.h"
#include "kube/network/network_record.h"

#include <assert.h>
#include <xxhash.h>

/* The index keeps at most this many tombstones, plus one for every four live records. */
enum { GONE_MAX = 16384 };

/* The offset of the key in a record. The type, namespace and name follow the record's length and identify the
 * object. */
enum { KEY_AT = 4 };
struct record_entry {
    struct tree_node node;
    uint64_t revision;
    uint32_t body_at, len;
    char bytes[];
};

static struct record_entry *entry_of(const struct tree_node *node)
{
    return container_of((struct tree_node *)node, struct record_entry, node);
}

static int entry_compare(const void *key, const struct tree_node *node)
{
    uint64_t wanted = *(const uint64_t *)key, revision = entry_of(node)->revision;
    return wanted < revision ? -1 : wanted > revision;
}

/* The body of a tombstone is a msgpack nil, which takes one byte. */
static bool entry_is_gone(const struct record_entry *e)
{
    return e->len == e->body_at + 1;
}

void record_index_init(struct record_index *x)
{
    *x = (struct record_index){.by_revision.compare = entry_compare};
}

void record_index_free(struct record_index *x)
{
    struct record_entry *e;
    for (size_t i = 0; (e = map_next(&x->by_object, &i));) mem_free(e);
    map_free(&x->by_object);
    buf_free(&x->scratch);
    record_index_init(x);
}

/* Encodes the object into x->scratch, and returns where the record's body begins. */
static uint32_t index_encode(struct record_index *x, const struct ident *id, const struct object *o)
{
    buf_clear(&x->scratch);
    network_record_write(id, o, &x->scratch);
    struct mp_cursor c = {x->scratch.data + KEY_AT, x->scratch.data + x->scratch.len};
    struct mp record;
    bool good = mp_step(&c, &record) && mp_skip(&c, 3);
    assert(good);
    return (uint32_t)(c.p - x->scratch.data);
}

/* Returns the entry for the object whose record is in x->scratch, or NULL. */
static struct record_entry *index_find(const struct record_index *x, uint32_t body_at)
{
    return map_get(&x->by_object, x->scratch.data + KEY_AT, body_at - KEY_AT);
}

static void index_remove(struct record_index *x, struct record_entry *e)
{
    tree_remove(&x->by_revision, &e->node);
    x->gone -= entry_is_gone(e);
    mem_free(e);
}

/* Inserts the record in x->scratch, replacing `old` unless that is NULL. */
static void index_put(struct record_index *x, struct record_entry *old, uint32_t body_at,
                      uint64_t revision)
{
    struct record_entry *e = mem_alloc(sizeof *e + x->scratch.len);
    *e = (struct record_entry){
        .revision = revision, .body_at = body_at, .len = (uint32_t)x->scratch.len};
    memcpy(e->bytes, x->scratch.data, x->scratch.len);
    map_put(&x->by_object, e->bytes + KEY_AT, body_at - KEY_AT, e);
    if (old) index_remove(x, old);
    tree_insert(&x->by_revision, &revision, &e->node,
                (uint32_t)XXH3_64bits(&revision, sizeof revision));
    x->gone += entry_is_gone(e);
}

/* Drops the oldest tombstones if there are too many. It drops at least half, so that the scan does not run on every
 * change. */
static void index_limit_gone(struct record_index *x)
{
    if (x->gone <= GONE_MAX + (x->by_revision.count - x->gone) / 4) return;
    struct tree_node *next;
    for (struct tree_node *n = tree_first(&x->by_revision); x->gone > GONE_MAX / 2; n = next) {
        struct record_entry *e = entry_of(n);
        next = tree_next(n);
        if (!entry_is_gone(e)) continue;
        x->forgotten = e->revision;
        map_del(&x->by_object, e->bytes + KEY_AT, e->body_at - KEY_AT);
        index_remove(x, e);
    }
    if (x->since < x->forgotten) x->since = x->forgotten;
}

void record_index_load(struct record_index *x, const struct object *o)
{
    uint32_t body_at = index_encode(x, o->id, o);
    if (x->scratch.len > body_at + 1) index_put(x, NULL, body_at, o->revision);
}

void record_index_loaded(struct record_index *x, uint64_t revision)
{
    x->revision = x->since = revision;
}

bool record_index_change(struct record_index *x, const struct ident *id, const struct object *after,
                         uint64_t revision)
{
    uint32_t body_at = index_encode(x, id, after);
    struct record_entry *old = index_find(x, body_at);
    bool gone = x->scratch.len == body_at + 1;
    x->revision = revision;
    if (old ? old->len == x->scratch.len && !memcmp(old->bytes, x->scratch.data, old->len) : gone)
        return false;
    index_put(x, old, body_at, revision);
    index_limit_gone(x);
    return true;
}

void record_index_advance(struct record_index *x, uint64_t revision)
{
    if (revision > x->revision) x->revision = revision;
}

void record_index_add_earlier(struct record_index *x, const struct ident *id, uint64_t revision)
{
    uint32_t body_at = index_encode(x, id, NULL);
    struct record_entry *old = index_find(x, body_at);
    if (old && (!entry_is_gone(old) || old->revision >= revision)) return;
    index_put(x, old, body_at, revision);
    index_limit_gone(x);
}

void record_index_earlier_done(struct record_index *x, uint64_t from)
{
    if (from < x->forgotten) from = x->forgotten;
    if (from < x->since) x->since = from;
}

bool record_index_reader_is_stale(const struct record_index *x, const struct record_reader *r)
{
    return (r->at > r->unborn ? r->at : r->unborn) < x->since;
}

bool record_index_read(const struct record_index *x, struct record_reader *r, size_t limit,
                       struct buf *out)
{
    uint64_t next = r->at + 1;
    size_t end = out->len + limit;
    for (struct tree_node *n = tree_ceiling(&x->by_revision, &next); n; n = tree_next(n)) {
        const struct record_entry *e = entry_of(n);
        if (out->len >= end) return false;
        if (!entry_is_gone(e) || e->revision > r->unborn) buf_append(out, e->bytes, e->len);
        r->at = e->revision;
    }
    r->at = x->revision;
    return true;
}
