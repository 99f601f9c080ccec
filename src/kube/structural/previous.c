#include "kube/structural/previous.h"

#include "base/mem.h"
#include "kube/structural/named_fields.h"

/* Returns the bytes that identify an item in a list of type map, or an empty string if the item lacks one of the keys.
 * Defaults have already been applied to the document. If there are several keys, the result is stored in `joined`. */
static struct str item_key(struct mp keys, struct mp item, struct buf *joined)
{
    if (keys.count == 1) return mp_get_str(item, mp_str(mp_at(keys, 0))).raw;
    buf_clear(joined);
    lookup_auto struct lookup fields = fields_for(item, keys);
    mp_each(it, keys) {
        struct mp v = field_of(&fields, item, mp_str(it.value));
        if (v.type == MP_END) return (struct str){0};
        mp_put(joined, v);
    }
    return buf_str(joined);
}

static struct str part_key(const struct structural *schema, const struct mp_iter *part,
                           struct buf *joined)
{
    return part->map ? part->key : item_key(schema->list_keys, part->value, joined);
}

void previous_begin(struct previous *p, const struct structural *schema, struct mp old)
{
    *p = (struct previous){.schema = schema};
    bool keyed = old.type == MP_ARRAY && schema->list == STRUCTURAL_MAP;
    if ((old.type != MP_MAP && !keyed) || !old.count) return;
    struct buf joined buf_auto = BUF_INIT;
    p->memory = arena_new();
    struct mp *values = arena_array(p->memory, struct mp, old.count);
    for (struct mp_iter it = mp_items(old); mp_iter_next(&it); values++) {
        struct str key = part_key(schema, &it, &joined);
        if (key.p == joined.data && key.n) key.p = arena_text(p->memory, key);
        *values = it.value;
        if (key.n) map_put(&p->parts, key.p, key.n, values);
    }
}

struct mp previous_of(const struct previous *p, const struct mp_iter *part)
{
    struct buf joined buf_auto = BUF_INIT;
    if (!p->parts.count) return (struct mp){0};
    struct str key = part_key(p->schema, part, &joined);
    const struct mp *value = key.n ? map_get(&p->parts, key.p, key.n) : NULL;
    return value ? *value : (struct mp){0};
}

void previous_end(struct previous *p)
{
    if (!p->memory) return;
    map_free(&p->parts);
    arena_free(p->memory);
}

bool previous_is_same(const struct structural *schema, struct mp value, struct mp old)
{
    bool keyed = schema && schema->list == STRUCTURAL_MAP && value.type == MP_ARRAY;
    if (!schema || (!keyed && value.type != MP_MAP) || old.type != value.type)
        return mp_same(value, old);
    if (value.count != old.count) return false;
    if (str_eq(value.raw, old.raw)) return true;
    struct previous before;
    struct map matched = {0};
    previous_begin(&before, schema, old);
    /* Parts cannot be matched if one lacks its keys or repeats those of another. */
    bool is_matched = before.parts.count == old.count, same = is_matched;
    for (struct mp_iter it = mp_items(value); same && mp_iter_next(&it);) {
        struct mp part = previous_of(&before, &it);
        same = previous_is_same(keyed ? schema->items : structural_field(schema, it.key), it.value,
                                part);
        if (same && keyed) same = !map_put(&matched, part.raw.p, part.raw.n, &matched);
    }
    map_free(&matched);
    previous_end(&before);
    return is_matched ? same : mp_same(value, old);
}

bool previous_has_same_content(const struct structural *s, struct mp object, struct mp old)
{
    if (object.type != MP_MAP || old.type != MP_MAP) return mp_same(object, old);
    struct lookup lookup_auto before = lookup_map(old);
    mp_each(it, object)
        if (!str_is(it.key, "metadata") &&
            !previous_is_same(structural_field(s, it.key), it.value, lookup_value(&before, it.key)))
            return false;
    return object.count == old.count;
}
