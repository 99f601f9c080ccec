#include "proto/log/kept_deltas.h"

#include "base/hash.h"
#include "base/mem.h"
#include "proto/log/delta.h"
#include "proto/log/listed_doc.h"

enum {
    /* The limits on what is remembered between two records, and on the result of one delta. A reader rejects more. */
    REMEMBERED_BYTES_MAX = 128 << 20,
    PART_BYTES_MAX = 16 << 20,
    /* The log's own chains end after a day, so older bases are not needed to be as small as the log was. */
    REMEMBERED_MS = 7 * 24 * 3600 * 1000,
    KEYS_MAX = 1 << 18,
    PART_KEYS = 4,
};

enum { PART_ENTRY, PART_BEFORE, PART_AFTER, FIRST_PART_FIELD = 3 };

struct kept_part {
    struct list link;
    uint64_t number;
    int64_t time_ms;
    size_t size;
    char bytes[];
};

struct latest_part {
    uint64_t key, number;
};

/* --- remembering --- */

static struct kept_part *part_new(uint64_t number, int64_t time_ms, size_t size)
{
    struct kept_part *p = mem_alloc(sizeof *p + size);
    *p = (struct kept_part){.number = number, .time_ms = time_ms, .size = size};
    return p;
}

static void part_remember(struct kept_deltas *d, struct kept_part *p)
{
    if (!d->by_age.next) list_init(&d->by_age);
    map_put(&d->parts, &p->number, sizeof p->number, p);
    list_push(&d->by_age, &p->link);
    d->bytes += sizeof *p + p->size;
}

static struct kept_part *part_find(const struct kept_deltas *d, uint64_t number)
{
    return map_get(&d->parts, &number, sizeof number);
}

static void part_forget(struct kept_deltas *d, struct kept_part *p)
{
    map_del(&d->parts, &p->number, sizeof p->number);
    list_remove(&p->link);
    d->bytes -= sizeof *p + p->size;
    mem_free(p);
}

static struct str part_bytes(const struct kept_part *p)
{
    return (struct str){p->bytes, p->size};
}

static void free_with_values(struct map *m)
{
    void *value;
    for (size_t i = 0; (value = map_next(m, &i));) mem_free(value);
    map_free(m);
}

void kept_deltas_free(struct kept_deltas *d)
{
    free_with_values(&d->parts);
    free_with_values(&d->latest);
    *d = (struct kept_deltas){0};
}

/* --- packing --- */

/* The keys under which a part finds its base, best first. The part supersedes the latest one with its first key. */
struct part_keys {
    uint64_t of[PART_KEYS];
    unsigned count;
};

static uint64_t key_of(uint64_t seed, struct str bytes)
{
    return hash_bytes(str_not_null(bytes.p), bytes.n) + seed * UINT64_C(0x9e3779b97f4a7c15);
}

static struct part_keys keys_of_entry(const struct kept_change *c)
{
    return (struct part_keys){{key_of(1, entry_caller(c->entry, c->revision).raw), 0}, 2};
}

/* A version resembles the object's previous one. Failing that, it resembles that of a sibling with the same owners or
 * labels, with the same spec, or at least of the same kind. */
static struct part_keys keys_of_version(struct mp version)
{
    struct object_reference o;
    if (object_peek(mp_str(mp_at(version, 0)), &o, NULL)) return (struct part_keys){0};
    struct str stored = mp_str(mp_at(version, 1));
    struct mp body = mp_read(str_not_null(stored.p), stored.n);
    if (body.type == MP_ARRAY) body = mp_at(body, 1);
    struct mp family = mp_path(body, "metadata.ownerReferences");
    if (family.type == MP_END) family = mp_path(body, "metadata.labels");
    uint64_t kind = key_of(2, o.kind_key), ns = key_of(kind, o.ns);
    return (struct part_keys){{key_of(ns, o.name), key_of(ns + 1, family.raw),
                               key_of(ns + 2, mp_get(body, "spec").raw), kind},
                              PART_KEYS};
}

static struct kept_part *latest_get(const struct kept_deltas *d, uint64_t key)
{
    const struct latest_part *latest = map_get(&d->latest, &key, sizeof key);
    return latest ? part_find(d, latest->number) : NULL;
}

static void latest_set(struct kept_deltas *d, uint64_t key, uint64_t number)
{
    struct latest_part *latest = map_get(&d->latest, &key, sizeof key);
    if (!latest) {
        latest = mem_copy(&(struct latest_part){.key = key}, sizeof *latest);
        map_put(&d->latest, &latest->key, sizeof latest->key, latest);
    }
    latest->number = number;
}

/* Removes the keys of forgotten parts, or all keys if that frees too little. */
static void latest_sweep(struct kept_deltas *d)
{
    struct map kept = {0};
    struct latest_part *latest;
    for (size_t i = 0; (latest = map_next(&d->latest, &i));) {
        if (part_find(d, latest->number))
            map_put(&kept, &latest->key, sizeof latest->key, latest);
        else
            mem_free(latest);
    }
    map_free(&d->latest);
    d->latest = kept;
    if (kept.count > KEYS_MAX / 2) free_with_values(&d->latest);
}

struct packing {
    struct kept_deltas *deltas;
    int64_t time_ms;
    struct buf *out;
    struct buf forgotten; /* The elements of the list at the end of the record. */
    uint32_t forgotten_count;
};

static void pack_forget(struct packing *p, struct kept_part *part)
{
    if (!part) return;
    mp_put_uint(&p->forgotten, (p->deltas->changes + 1) * KEPT_PARTS - part->number);
    p->forgotten_count++;
    part_forget(p->deltas, part);
}

/* Appends the part as a delta, if that saves at least an eighth. */
static bool pack_delta(struct packing *p, const struct kept_part *part,
                       const struct kept_part *base, struct kept_saving *saving)
{
    buf_auto struct buf delta = BUF_INIT;
    if (part->size > PART_BYTES_MAX ||
        !delta_make(part_bytes(base), part_bytes(part), part->size - part->size / 8, &delta))
        return false;
    mp_put_array(p->out, 4);
    mp_put_uint(p->out, part->number - base->number);
    mp_put_uint(p->out, part->size);
    mp_put_uint(p->out, listed_delta_checksum(part_bytes(part)));
    mp_put_bin(p->out, delta.data, delta.len);
    *saving = (struct kept_saving){base->number / KEPT_PARTS, part->size - delta.len};
    return true;
}

static void pack_part(struct packing *p, unsigned which, struct str bytes, struct part_keys keys,
                      struct kept_saving *saving)
{
    struct kept_deltas *d = p->deltas;
    struct kept_part *part = part_new(d->changes * KEPT_PARTS + which, p->time_ms, bytes.n);
    const struct kept_part *tried = NULL;
    bool is_delta = false;
    memcpy(part->bytes, bytes.p, bytes.n);
    for (unsigned i = 0; !is_delta && i < keys.count; i++) {
        const struct kept_part *base = latest_get(d, keys.of[i]);
        if (!base || base == tried) continue;
        is_delta = pack_delta(p, part, base, saving);
        tried = base;
    }
    if (!is_delta) mp_put_bin(p->out, bytes.p, bytes.n);
    if (keys.count) pack_forget(p, latest_get(d, keys.of[0]));
    part_remember(d, part);
    for (unsigned i = 0; i < keys.count; i++) latest_set(d, keys.of[i], part->number);
}

/* The last version of a deleted object is a base only for its siblings, so one for each family is enough. */
static void pack_deletion(struct packing *p, struct part_keys keys)
{
    if (!keys.count) return;
    uint64_t deleted = keys.of[1] + 1;
    pack_forget(p, latest_get(p->deltas, deleted));
    latest_set(p->deltas, deleted, p->deltas->changes * KEPT_PARTS + PART_BEFORE);
}

static void pack_trim(struct packing *p)
{
    struct kept_deltas *d = p->deltas;
    while (d->parts.count) {
        struct kept_part *oldest = container_of(d->by_age.next, struct kept_part, link);
        if (d->bytes <= REMEMBERED_BYTES_MAX && oldest->time_ms + REMEMBERED_MS >= p->time_ms)
            break;
        pack_forget(p, oldest);
    }
    if (d->latest.count > KEYS_MAX) latest_sweep(d);
}

void kept_deltas_pack(struct kept_deltas *d, const struct kept_change *c,
                      struct kept_saving savings[KEPT_PARTS], struct buf *out)
{
    struct packing p = {.deltas = d, .time_ms = c->time_ms, .out = out};
    struct kept_saving saved[KEPT_PARTS] = {{0}};
    mp_put_array(out, FIRST_PART_FIELD + KEPT_PARTS + 1);
    mp_put_z(out, BASE_RECORD_PACKED);
    mp_put_uint(out, c->revision);
    mp_put_int(out, c->time_ms);
    pack_part(&p, PART_ENTRY, c->entry, keys_of_entry(c), &saved[PART_ENTRY]);
    for (unsigned which = PART_BEFORE; which <= PART_AFTER; which++) {
        struct mp version = which == PART_BEFORE ? c->before : c->after;
        if (version.type == MP_NIL) {
            mp_put_nil(out);
            continue;
        }
        struct part_keys keys = keys_of_version(version);
        pack_part(&p, which, version.raw, keys, &saved[which]);
        if (c->after.type == MP_NIL) pack_deletion(&p, keys);
    }
    pack_trim(&p);
    mp_put_array(out, p.forgotten_count);
    buf_append(out, p.forgotten.data, p.forgotten.len);
    buf_free(&p.forgotten);
    if (savings) memcpy(savings, saved, sizeof saved);
    d->changes++;
}

/* --- unpacking --- */

bool kept_record_is_packed(struct str record)
{
    return mp_is(mp_at(mp_read(record.p, record.n), 0), BASE_RECORD_PACKED);
}

/* Returns the part that `v` encodes, or NULL if it is damaged. */
static struct kept_part *unpack_part(const struct kept_deltas *d, uint64_t number, struct mp v)
{
    if (v.type == MP_BIN) {
        struct kept_part *whole = part_new(number, 0, v.s.n);
        memcpy(whole->bytes, v.s.p, v.s.n);
        return whole;
    }
    const struct kept_part *base = part_find(d, number - (uint64_t)mp_i64(mp_at(v, 0), 0));
    int64_t size = mp_i64(mp_at(v, 1), 0);
    if (!base || size <= 0 || size > PART_BYTES_MAX) return NULL;
    struct kept_part *part = part_new(number, 0, (size_t)size);
    if (delta_apply(part_bytes(base), mp_str(mp_at(v, 3)), part->bytes, part->size) &&
        listed_delta_checksum(part_bytes(part)) == mp_i64(mp_at(v, 2), -1))
        return part;
    mem_free(part);
    return NULL;
}

static bool unpack_record(struct kept_deltas *d, struct mp record, struct buf *out)
{
    uint64_t first = d->changes++ * KEPT_PARTS;
    struct mp forgotten = mp_at(record, FIRST_PART_FIELD + KEPT_PARTS);
    if (forgotten.type != MP_ARRAY) return false;
    mp_put_array(out, FIRST_PART_FIELD + KEPT_PARTS);
    mp_put_z(out, BASE_RECORD_CHANGE);
    mp_put(out, mp_at(record, 1));
    mp_put(out, mp_at(record, 2));
    for (unsigned which = 0; which < KEPT_PARTS; which++) {
        struct mp v = mp_at(record, FIRST_PART_FIELD + which);
        if (v.type == MP_NIL) {
            mp_put_nil(out);
            continue;
        }
        struct kept_part *part = unpack_part(d, first + which, v);
        if (!part) return false;
        part_remember(d, part);
        if (which == PART_ENTRY)
            mp_put_bin(out, part->bytes, part->size);
        else if (mp_valid(part->bytes, part->size))
            buf_append(out, part->bytes, part->size);
        else
            return false;
    }
    mp_each(it, forgotten) {
        struct kept_part *part = part_find(d, first + KEPT_PARTS - (uint64_t)mp_i64(it.value, 0));
        if (!part) return false;
        part_forget(d, part);
    }
    return d->bytes <= REMEMBERED_BYTES_MAX;
}

int kept_deltas_unpack(struct kept_deltas *d, struct str *record, struct buf *scratch,
                       struct error *err)
{
    struct kept_change change;
    if (!kept_record_is_packed(*record)) return 0;
    buf_clear(scratch);
    if (!unpack_record(d, mp_read(record->p, record->n), scratch) ||
        !kept_change_open(buf_str(scratch), &change))
        return error_set(err, E_CORRUPT, "a change in the retained history is damaged");
    *record = buf_str(scratch);
    return 0;
}
