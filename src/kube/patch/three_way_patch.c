#include "kube/patch/three_way_patch.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/codec/lookup.h"
#include "proto/record/record.h"

static void three_way_map(const struct type *type, struct patch_versions v, bool retains,
                          struct record_list *pairs);

static struct mp three_way_key(const struct field *f, struct mp element)
{
    return f->merge_key ? mp_get(element, f->merge_key) : element;
}

/* Keys may repeat, as with one port for TCP and UDP, so the elements that have the same key are paired in order. */
static struct mp three_way_partner(const struct field *f, struct mp own, struct mp element,
                                   struct mp other)
{
    struct mp key = three_way_key(f, element);
    unsigned earlier = 0;
    for (struct mp_iter it = mp_items(own); mp_iter_next(&it) && it.value.raw.p != element.raw.p;)
        earlier += mp_same(three_way_key(f, it.value), key);
    mp_each(it, other)
        if (mp_same(three_way_key(f, it.value), key) && !earlier--) return it.value;
    return (struct mp){0};
}

static void three_way_list(const struct field *f, struct patch_versions v,
                           struct record_list *pairs)
{
    record_list_auto struct record_list items = {0}, removed = {0}, order = {0};
    const char *last = v.live.raw.p;
    bool is_reordered = false;
    mp_each(it, v.wanted) {
        record_list_auto struct record_list changed = {0};
        struct patch_versions element = {three_way_partner(f, v.wanted, it.value, v.applied),
                                         it.value,
                                         three_way_partner(f, v.wanted, it.value, v.live)};
        record_list_add(&order, FIELD_IF(f->merge_key, RECORD(FIELD_COPY(f->merge_key, it.value))));
        if (element.live.type == MP_END) record_list_add(&items, FIELD_VALUE(NULL, it.value));
        if (element.live.type != MP_MAP || !f->merge_key) continue;
        is_reordered |= element.live.raw.p < last;
        last = element.live.raw.p;
        three_way_map(f->type, element, f->patch_replace_keys, &changed);
        if (changed.count)
            record_list_add(&items,
                            RECORD(FIELD_COPY(f->merge_key, it.value), FIELD_PAIRS(&changed)));
    }
    mp_each(it, v.applied) {
        if (three_way_partner(f, v.applied, it.value, v.wanted).type != MP_END) continue;
        if (f->merge_key)
            record_list_add(
                &items, RECORD(FIELD_TEXT("$patch", "delete"), FIELD_COPY(f->merge_key, it.value)));
        else
            record_list_add(&removed, FIELD_VALUE(NULL, it.value));
    }
    mem_auto char *directive = mem_printf("$deleteFromPrimitiveList/%s", f->name),
                  *reorder = mem_printf("$setElementOrder/%s", f->name);
    if (is_reordered) record_list_add_pair(pairs, str_of(reorder), FIELD_LIST(NULL, &order));
    record_list_add_pair(pairs, str_of(f->name), OMIT_EMPTY(FIELD_LIST(NULL, &items)));
    record_list_add_pair(pairs, str_of(directive), OMIT_EMPTY(FIELD_LIST(NULL, &removed)));
}

static void three_way_map(const struct type *type, struct patch_versions v, bool retains,
                          struct record_list *pairs)
{
    struct lookup lookup_auto applied = lookup_map(v.applied), wanted = lookup_map(v.wanted),
                              live = lookup_map(v.live);
    record_list_auto struct record_list keys = {0};
    for (struct mp_iter it = mp_items(v.wanted); it.map && mp_iter_next(&it);) {
        const struct field *f = type ? type_field(type, it.key) : NULL;
        struct patch_versions member = {lookup_value(&applied, it.key), it.value,
                                        lookup_value(&live, it.key)};
        enum mp_type both = it.value.type == member.live.type ? it.value.type : MP_END;
        record_list_auto struct record_list inner = {0};
        if (it.value.type != MP_NIL) record_list_add(&keys, FIELD_TEXT(NULL, it.key));
        if (both == MP_MAP && !(f && f->patch_replace))
            three_way_map(f && f->shape == SHAPE_OBJECT ? f->type : NULL, member,
                          f && f->patch_replace_keys, &inner);
        else if (both == MP_ARRAY && f && f->patch_merge)
            three_way_list(f, member, pairs);
        else if (!mp_same(it.value, member.live))
            record_list_add_pair(pairs, it.key, FIELD_VALUE(NULL, it.value));
        if (inner.count) record_list_add_pair(pairs, it.key, RECORD(FIELD_PAIRS(&inner)));
    }
    for (struct mp_iter it = mp_items(v.applied); it.map && mp_iter_next(&it);)
        if (lookup_find(&wanted, it.key) == LOOKUP_NONE)
            record_list_add_pair(pairs, it.key, FIELD_NULL(NULL));
    if (retains && pairs->count)
        record_list_add_pair(pairs, STR("$retainKeys"), OMIT_EMPTY(FIELD_LIST(NULL, &keys)));
}

void three_way_patch(const struct type *type, struct patch_versions v, struct buf *out)
{
    record_list_auto struct record_list pairs = {0};
    three_way_map(type, v, false, &pairs);
    record_write(out, RECORD(FIELD_PAIRS(&pairs)));
}

/* `step` is the JSON of an element's keys, or of its whole value. */
static struct mp three_way_owned_element(struct mp list, struct str step)
{
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(step.p, step.n, &packed, NULL)) return (struct mp){0};
    struct mp keys = mp_read_buf(&packed);
    mp_each(it, list) {
        bool fits = keys.type == MP_MAP || mp_same(keys, it.value);
        for (struct mp_iter k = mp_items(keys); fits && k.map && mp_iter_next(&k);)
            fits = mp_same(k.value, mp_get_str(it.value, k.key));
        if (fits) return it.value;
    }
    return (struct mp){0};
}

void three_way_put_owned(struct mp live, struct mp fields, struct buf *out)
{
    record_list_auto struct record_list owned = {0};
    bool is_map = live.type == MP_MAP;
    if (!fields.count || (!is_map && live.type != MP_ARRAY)) {
        mp_put(out, live);
        return;
    }
    struct lookup lookup_auto members = lookup_map(is_map ? live : (struct mp){0});
    for (struct mp_iter it = mp_items(fields); it.map && mp_iter_next(&it);) {
        buf_auto struct buf part = BUF_INIT;
        if (it.key.n < 2) continue;
        struct str step = {it.key.p + 2, it.key.n - 2};
        struct mp value =
            is_map ? lookup_value(&members, step) : three_way_owned_element(live, step);
        if (value.type == MP_END) continue;
        three_way_put_owned(value, it.value, &part);
        if (is_map)
            record_list_add_pair(&owned, step, FIELD_VALUE(NULL, &part));
        else if (!it.value.count ||
                 mp_get(it.value, ".").type) /* Otherwise another manager added the element. */
            record_list_add(&owned, FIELD_VALUE(NULL, &part));
    }
    record_write(out, is_map ? RECORD(FIELD_PAIRS(&owned)) : FIELD_LIST(NULL, &owned));
}
