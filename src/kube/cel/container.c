#include "kube/cel/container.h"

#include "base/hash.h"
#include "kube/cel/equality.h"
#include "kube/cel/text.h"
#include "kube/cel/time.h"
#include "kube/cel/utf8.h"
#include "proto/codec/base64.h"

/* A container with at least INDEXED items or INDEXED_BYTES bytes is indexed on its first search, because otherwise
 * every search would read all of it. */
enum { INDEXED = 16, INDEXED_BYTES = 1024, TABLE_MIN = 64 };

struct cel_container {
    /* Identifies the container: its address in the document, or its item array if an expression constructed it. */
    const void *at;
    uint32_t count;
    const struct cel_type *type;
    /* The items of a list, or the alternating keys and values of a map or object. */
    const struct cel_value *items;
    struct cel_index *index; /* The hash index of the items or keys. */
};

static struct cel_value read_bytes(struct cel_run *run, struct str text)
{
    struct buf bytes buf_auto = BUF_INIT;
    if (!base64_decode(text, &bytes)) return cel_fail(run, "invalid base64");
    struct cel_value v = cel_copy_text(run, buf_str(&bytes));
    v.kind = CEL_BYTES;
    return v;
}

static struct cel_value read_text(struct cel_run *run, struct str text, const struct cel_type *type)
{
    struct cel_value v;
    switch (type ? type->kind : CEL_STRING) {
    case CEL_BYTES:
        return read_bytes(run, text);
    case CEL_TIMESTAMP:
        if (cel_time_parse(text, &v) || cel_date_parse(text, &v)) return v;
        return cel_fail(run, "invalid date: %.*s", STR_ARGS(text));
    case CEL_DURATION:
        if (cel_duration_parse(text, &v)) return v;
        return cel_fail(run, "invalid duration: %.*s", STR_ARGS(text));
    default:
        return cel_string(text);
    }
}

struct cel_value cel_read(struct cel_run *run, struct mp v, const struct cel_type *type)
{
    bool is_double = type && type->kind == CEL_DOUBLE;
    struct cel_value out = {.in_place = true, .count = v.count, .type = type, .doc = v.raw};
    switch (v.type) {
    case MP_BOOL:
        return cel_bool(v.b);
    case MP_INT:
        return is_double ? cel_double((double)v.i) : cel_int(v.i);
    case MP_UINT:
        return is_double ? cel_double((double)v.u) : cel_uint(v.u);
    case MP_DOUBLE:
        return cel_double(v.d);
    case MP_STR:
        return read_text(run, v.s, type);
    case MP_BIN:
        return cel_bytes(v.s);
    case MP_ARRAY:
        out.kind = CEL_LIST;
        if (type && type->kind != CEL_LIST) out.type = NULL;
        return out;
    case MP_MAP:
        out.kind = type && type->kind == CEL_OBJECT ? CEL_OBJECT : CEL_MAP;
        if (type && type->kind != CEL_OBJECT && type->kind != CEL_MAP) out.type = NULL;
        return out;
    default:
        return cel_null();
    }
}

/* Returns the type of the field that has this key in the document, or NULL if no such field is declared. */
static const struct cel_type *type_of_key(struct cel_run *run, const struct cel_type *object,
                                          struct str key)
{
    const struct cel_field *f = cel_type_field(object, key);
    if (f && str_eq(f->key, key)) return f->type;
    /* The field's CEL name is escaped or the field is not declared, so all fields have to be searched. */
    cel_charge_work(run, object->field_count);
    for (uint32_t i = 0; i < object->field_count; i++)
        if (str_eq(object->fields[i].key, key)) return object->fields[i].type;
    return NULL;
}

struct cel_iter cel_items(struct cel_value container)
{
    struct cel_iter it = {.of = container};
    if (container.in_place) it.doc = mp_items(mp_whole(container.doc.p, container.doc.n));
    return it;
}

static bool next_in_place(struct cel_run *run, struct cel_iter *it)
{
    const struct cel_type *type = it->of.type;
    do {
        if (!mp_iter_next(&it->doc)) return false;
    } while (it->of.kind == CEL_OBJECT && it->doc.value.type == MP_NIL);
    if (it->of.kind == CEL_OBJECT) {
        type = type_of_key(run, type, it->doc.key);
    } else if (type) {
        type = type->item;
    }
    it->key = it->of.kind == CEL_LIST ? cel_int(it->i) : cel_string(it->doc.key);
    it->value = cel_read(run, it->doc.value, type);
    it->i++;
    return true;
}

/* Reads field number i of a constructed object, computing it first if it is lazy. Returns false if it is not set. */
static bool made_field(struct cel_run *run, struct cel_value object, uint32_t i,
                       struct cel_value *out)
{
    struct cel_lazy_object *late = run->late;
    if (late && object.items == late->fields && late->fields[i].kind == CEL_DYN)
        late->compute(run, late, i);
    *out = object.items[i];
    return out->kind != CEL_DYN;
}

static bool next_made_field(struct cel_run *run, struct cel_iter *it)
{
    while (it->i < it->of.type->field_count) {
        uint32_t i = it->i++;
        it->key = cel_string(it->of.type->fields[i].key);
        if (made_field(run, it->of, i, &it->value)) return true;
    }
    return false;
}

static bool find_made_field(struct cel_run *run, struct cel_value object, struct str name,
                            struct cel_value *out)
{
    const struct cel_field *f = cel_type_field(object.type, name);
    return f && made_field(run, object, (uint32_t)(f - object.type->fields), out);
}

bool cel_next(struct cel_run *run, struct cel_iter *it)
{
    if (run->stopped) return false;
    if (it->of.in_place) return next_in_place(run, it);
    if (it->of.kind == CEL_OBJECT) return next_made_field(run, it);
    if (it->i == it->of.count) return false;
    if (it->of.kind == CEL_LIST) {
        it->key = cel_int(it->i);
        it->value = it->of.items[it->i];
    } else {
        it->key = it->of.items[2 * (size_t)it->i];
        it->value = it->of.items[2 * (size_t)it->i + 1];
    }
    it->i++;
    return true;
}

/* Returns the container's slot in the run's hash table, or the free slot where it belongs. */
static struct cel_container *find_slot(struct cel_container *table, uint32_t mask,
                                       const struct cel_container *key)
{
    uint32_t at = (uint32_t)hash_bytes(&key->at, sizeof key->at);
    for (;; at++) {
        struct cel_container *c = &table[at & mask];
        if (!c->at || (c->at == key->at && c->count == key->count && c->type == key->type))
            return c;
    }
}

static bool grow_table(struct cel_run *run)
{
    uint32_t cap = run->container_cap, wanted = cap ? 2 * cap : TABLE_MIN;
    struct cel_container *table = cel_new(run, struct cel_container, wanted);
    if (!table) return false;
    for (uint32_t i = 0; i < cap; i++)
        if (run->containers[i].at)
            *find_slot(table, wanted - 1, &run->containers[i]) = run->containers[i];
    run->containers = table;
    run->container_cap = wanted;
    return true;
}

/* Decodes all items of a container into an array. For a map or object, keys and values alternate. */
static const struct cel_value *read_items(struct cel_run *run, struct cel_value v, uint32_t *count)
{
    size_t stride = v.kind == CEL_LIST ? 1 : 2, i = 0;
    struct cel_value *items = cel_new(run, struct cel_value, v.count * stride);
    if (!items || !cel_charge_work(run, v.doc.n / 16)) return NULL;
    for (struct cel_iter it = cel_items(v); cel_next(run, &it); i += stride) {
        if (stride == 2) items[i] = it.key;
        items[i + stride - 1] = it.value;
    }
    *count = (uint32_t)(i / stride);
    return items;
}

/* Returns the container with its index, which is built once per run. Returns NULL if the evaluation has been
 * stopped. */
static const struct cel_container *container_of_value(struct cel_run *run, struct cel_value v)
{
    struct cel_container c = {v.in_place ? (const void *)v.doc.p : v.items, v.count, v.type, NULL,
                              NULL};
    uint32_t stride = v.kind == CEL_LIST ? 1 : 2, count = v.count;
    if (2 * (run->container_count + 1) > run->container_cap && !grow_table(run)) return NULL;
    struct cel_container *slot = find_slot(run->containers, run->container_cap - 1, &c);
    if (slot->at) return slot;
    c.items = v.in_place ? read_items(run, v, &count) : v.items;
    c.index = c.items ? cel_index_new(run, count) : NULL;
    if (!c.index) return NULL;
    for (uint32_t k = 0; k < count; k++) cel_index_add(run, c.index, c.items, stride, k);
    /* The slot is looked up again, because comparing items may have added other containers to the table. */
    slot = find_slot(run->containers, run->container_cap - 1, &c);
    run->container_count++;
    *slot = c;
    return run->stopped ? NULL : slot;
}

static bool is_large(struct cel_value v)
{
    return v.kind == CEL_OBJECT ? v.doc.n >= INDEXED_BYTES
                                : v.count >= INDEXED || (v.in_place && v.doc.n >= INDEXED_BYTES);
}

static bool find_indexed(struct cel_run *run, struct cel_value map, struct str key,
                         struct cel_value *out)
{
    const struct cel_container *c = container_of_value(run, map);
    uint32_t i = c ? cel_index_find(run, c->index, c->items, 2, cel_string(key)) : UINT32_MAX;
    if (i != UINT32_MAX) *out = c->items[2 * (size_t)i + 1];
    return i != UINT32_MAX;
}

struct cel_value cel_item(struct cel_run *run, struct cel_value list, uint32_t i)
{
    if (!list.in_place) return list.items[i];
    if (is_large(list)) {
        const struct cel_container *c = container_of_value(run, list);
        return c ? c->items[i] : cel_null();
    }
    struct cel_iter it = cel_items(list);
    while (cel_next(run, &it) && i--) {
    }
    return it.value;
}

static bool find_in_place(struct cel_run *run, struct cel_value map, struct str key,
                          struct cel_value *out)
{
    if (is_large(map)) return find_indexed(run, map, key, out);
    struct mp v = mp_get_str(mp_whole(map.doc.p, map.doc.n), key);
    if (v.type == MP_END || (v.type == MP_NIL && map.kind == CEL_OBJECT)) return false;
    const struct cel_type *type = map.type;
    if (type) type = map.kind == CEL_OBJECT ? type_of_key(run, type, key) : type->item;
    *out = cel_read(run, v, type);
    return true;
}

bool cel_field(struct cel_run *run, struct cel_value object, const struct cel_field *field,
               struct cel_value *out)
{
    if (!object.in_place) return find_made_field(run, object, field->name, out);
    if (is_large(object)) return find_indexed(run, object, field->key, out);
    struct mp v = mp_get_str(mp_whole(object.doc.p, object.doc.n), field->key);
    if (v.type == MP_END || v.type == MP_NIL) return false;
    *out = cel_read(run, v, field->type);
    return true;
}

bool cel_find(struct cel_run *run, struct cel_value map, struct cel_value key,
              struct cel_value *out)
{
    if (map.in_place) return key.kind == CEL_STRING && find_in_place(run, map, key.s, out);
    if (map.kind == CEL_OBJECT)
        return key.kind == CEL_STRING && find_made_field(run, map, key.s, out);
    if (!map.index) {
        for (uint32_t i = 0; i < map.count; i++) {
            if (!cel_equal(run, map.items[2 * (size_t)i], key)) continue;
            *out = map.items[2 * (size_t)i + 1];
            return true;
        }
        return false;
    }
    uint32_t i = cel_index_find(run, map.index, map.items, 2, key);
    if (i != UINT32_MAX) *out = map.items[2 * (size_t)i + 1];
    return i != UINT32_MAX;
}

bool cel_contains(struct cel_run *run, struct cel_value list, struct cel_value item)
{
    if (is_large(list)) {
        const struct cel_container *c = container_of_value(run, list);
        return c && cel_index_find(run, c->index, c->items, 1, item) != UINT32_MAX;
    }
    for (struct cel_iter it = cel_items(list); cel_next(run, &it);)
        if (cel_equal(run, it.value, item)) return true;
    return false;
}

static struct cel_value already_there(struct cel_run *run, struct cel_value key)
{
    struct buf text buf_auto = BUF_INIT;
    cel_text_of(key, &text);
    return cel_fail(run, "insert failed: key %.*s already exists", (int)text.len, text.data);
}

struct cel_value cel_map(struct cel_run *run, struct cel_value *pairs, size_t count, bool unique)
{
    struct cel_value map = {.kind = CEL_MAP, .items = pairs};
    struct cel_index *index = count ? cel_index_new(run, (uint32_t)count) : NULL;
    if (count && !index) return map;
    for (size_t i = 0; i < count; i++) {
        struct cel_value key = pairs[2 * i], value = pairs[2 * i + 1];
        if (key.kind != CEL_STRING && key.kind != CEL_BOOL && key.kind != CEL_INT &&
            key.kind != CEL_UINT)
            return cel_fail(run, "unsupported key type: %s", cel_kind_name(key.kind));
        pairs[2 * (size_t)map.count] = key;
        uint32_t at = cel_index_add(run, index, pairs, 2, map.count);
        if (at != map.count && unique) return already_there(run, key);
        pairs[2 * (size_t)at + 1] = value;
        map.count += at == map.count;
    }
    map.index = map.count > 4 ? index : NULL;
    return map;
}

uint64_t cel_size(struct cel_value v)
{
    switch (v.kind) {
    case CEL_STRING:
        return utf8_count(v.s);
    case CEL_BYTES:
        return v.s.n;
    case CEL_LIST:
    case CEL_MAP:
    case CEL_OBJECT:
        return v.count;
    case CEL_IP:
    case CEL_CIDR:
        return v.range->first.size;
    case CEL_OPTIONAL:
        return v.items ? cel_size(*v.items) : 1;
    default:
        return 1;
    }
}

void cel_add(struct cel_run *run, struct cel_builder *b, struct cel_value v)
{
    if (b->count == b->room) {
        uint32_t room = b->room ? 2 * b->room : 8;
        struct cel_value *items = cel_new(run, struct cel_value, room);
        if (!items) return;
        if (b->count) memcpy(items, b->items, b->count * sizeof *items);
        b->items = items;
        b->room = room;
    }
    b->items[b->count++] = v;
}
