/* Like kubectl, this computes two patches and joins them. One removes what the manifest has lost since it was last
 * applied, and the other sets what differs from the live object. They pair the elements of a list independently, which
 * is why repeated merge keys have surprising effects. */
#include "kube/patch/three_way_patch.h"

#include "base/mem.h"
#include "kube/patch/kubectl_sort.h"
#include "kube/patch/patch_strategic.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

struct comparison {
    bool removes; /* The patch has only the removals. Otherwise it has everything else. */
    bool is_merge_patch;
    /* Elements with a repeated key are paired, but their fields are not compared. */
    bool skips_repeated;
    struct error *err;
};

/* Two versions of one value, and the field that holds it if the schema has one. */
struct compared {
    const struct field *field;
    struct mp from, to;
};

static int compare_maps(const struct comparison *c, const struct type *type, struct compared v,
                        struct record_list *pairs);

struct elements {
    struct keyed_element *items;
    uint32_t count;
};

static void elements_free(struct elements *e)
{
    mem_free(e->items);
}

static int elements_read(const struct field *f, struct mp list, struct elements *out,
                         struct error *err)
{
    out->items = mem_alloc(((size_t)list.count + 1) * sizeof *out->items);
    mp_each(it, list) {
        int rc = strategic_check_key(f, it.value, err);
        if (rc) return rc;
        out->items[out->count++] = (struct keyed_element){
            f->merge_key ? mp_get(it.value, f->merge_key) : it.value, it.value};
    }
    return 0;
}

/* Removes and returns the first element that has this key, or returns MP_END if none is left. */
static struct mp elements_take(struct elements *elements, struct mp key)
{
    for (struct keyed_element *e = elements->items; e < elements->items + elements->count; e++) {
        struct mp value = e->value;
        if (value.type == MP_END || !str_eq(e->key.raw, key.raw)) continue;
        e->value = (struct mp){0};
        return value;
    }
    return (struct mp){0};
}

static bool elements_have_same_keys(const struct elements *a, const struct elements *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++)
        same = str_eq(a->items[i].key.raw, b->items[i].key.raw);
    return same;
}

/* Adds the patches for all wanted elements that have this key, and removes them and their partners from the lists. */
static int compare_elements(const struct comparison *c, const struct field *f, struct mp key,
                            struct elements *from, struct elements *to, struct record_list *items)
{
    struct mp next = elements_take(to, key);
    bool repeats = false;
    int rc = 0;
    while (!rc && next.type != MP_END) {
        record_list_auto struct record_list changed = {0};
        struct compared v = {f, elements_take(from, key), next};
        next = elements_take(to, key);
        repeats |= next.type != MP_END;
        if (v.from.type == MP_END && !c->removes) record_list_add(items, FIELD_VALUE(NULL, v.to));
        if (v.from.type == MP_END || !f->merge_key || (repeats && c->skips_repeated)) continue;
        rc = compare_maps(c, f->type, v, &changed);
        if (changed.count)
            record_list_add(items, RECORD(FIELD_VALUE(f->merge_key, key), FIELD_PAIRS(&changed)));
    }
    return rc;
}

static void add_list(struct record_list *pairs, const char *prefix, const struct field *f,
                     const struct record_list *list)
{
    if (!list->count) return;
    mem_auto char *name = mem_printf("%s%s", prefix, f->name);
    record_list_add_pair(pairs, str_of(name), FIELD_LIST(NULL, list));
}

static int compare_lists(const struct comparison *c, struct compared v, struct record_list *pairs)
{
    const struct field *f = v.field;
    record_list_auto struct record_list items = {0}, removed = {0}, order = {0};
    __attribute__((cleanup(elements_free))) struct elements from = {0}, to = {0};
    int rc = elements_read(f, v.from, &from, c->err);
    if (!rc) rc = elements_read(f, v.to, &to, c->err);
    if (rc) return rc;
    /* For scalars, kubectl compares the order only after it has sorted the old ones. */
    if (!f->merge_key) kubectl_sort(from.items, from.count);
    bool reorders = !c->removes && !elements_have_same_keys(&from, &to);
    kubectl_sort(from.items, from.count);
    kubectl_sort(to.items, to.count);
    mp_each(it, v.to) {
        struct mp key = f->merge_key ? mp_get(it.value, f->merge_key) : it.value;
        record_list_add(&order, f->merge_key ? RECORD(FIELD_VALUE(f->merge_key, key))
                                             : FIELD_VALUE(NULL, key));
        if (!rc) rc = compare_elements(c, f, key, &from, &to, &items);
    }
    for (uint32_t i = 0; i < from.count && c->removes; i++) {
        struct mp unpaired = from.items[i].value;
        if (unpaired.type == MP_END) continue;
        if (f->merge_key)
            record_list_add(
                &items, RECORD(FIELD_TEXT("$patch", "delete"), FIELD_COPY(f->merge_key, unpaired)));
        else
            record_list_add(&removed, FIELD_VALUE(NULL, unpaired));
    }
    if (reorders || items.count || removed.count) add_list(pairs, ORDER_PREFIX, f, &order);
    add_list(pairs, "", f, &items);
    add_list(pairs, DELETE_PREFIX, f, &removed);
    return rc;
}

static int compare_members(const struct comparison *c, struct str key, struct compared v,
                           struct record_list *pairs)
{
    const struct field *f = v.field;
    bool is_replaced = f && f->patch_replace;
    /* In a merge patch, a null of the manifest counts as a removal, so it takes effect only once. */
    bool removes_nulls = c->is_merge_patch && c->removes;
    if (v.to.type == MP_ARRAY && v.from.type == MP_ARRAY && v.from.count && f && f->patch_merge)
        return compare_lists(c, v, pairs);
    if (v.to.type == MP_MAP && (v.from.type == MP_MAP || removes_nulls) && !is_replaced) {
        record_list_auto struct record_list inner = {0};
        int rc = compare_maps(c, f && f->shape == SHAPE_OBJECT ? f->type : NULL, v, &inner);
        if (inner.count) record_list_add_pair(pairs, key, RECORD(FIELD_PAIRS(&inner)));
        return rc;
    }
    bool is_removal = c->is_merge_patch && v.to.type == MP_NIL;
    if (is_removal == c->removes && (is_replaced || !mp_same(v.from, v.to)))
        record_list_add_pair(pairs, key, FIELD_VALUE(NULL, v.to));
    return 0;
}

static int compare_maps(const struct comparison *c, const struct type *type, struct compared v,
                        struct record_list *pairs)
{
    struct lookup lookup_auto from = lookup_map(v.from), to = lookup_map(v.to);
    record_list_auto struct record_list keys = {0};
    bool has_others = false;
    for (uint32_t i = 0; i < to.count; i++) {
        struct str key = to.items[i].key;
        struct compared member = {type ? type_field(type, key) : NULL, lookup_value(&from, key),
                                  to.items[i].value};
        int rc = compare_members(c, key, member, pairs);
        if (rc) return rc;
        if (member.to.type != MP_NIL) record_list_add(&keys, FIELD_TEXT(NULL, key));
    }
    for (uint32_t i = 0; i < from.count; i++) {
        if (lookup_find(&to, from.items[i].key) != LOOKUP_NONE) continue;
        has_others |= from.items[i].value.type != MP_NIL;
        if (c->removes) record_list_add_pair(pairs, from.items[i].key, FIELD_NULL(NULL));
    }
    if (v.field && v.field->patch_replace_keys && (pairs->count || has_others))
        record_list_add_pair(pairs, STR("$retainKeys"), OMIT_EMPTY(FIELD_LIST(NULL, &keys)));
    return 0;
}

int three_way_patch(const struct type *type, struct patch_versions v, struct buf *out,
                    struct error *err)
{
    buf_auto struct buf removals = BUF_INIT, changes = BUF_INIT;
    for (int removes = 0; removes < 2; removes++) {
        record_list_auto struct record_list pairs = {0};
        const struct comparison c = {.removes = removes,
                                     .is_merge_patch = !type,
                                     .skips_repeated = removes && v.is_applied_inferred,
                                     .err = err};
        struct compared whole = {.from = removes ? v.applied : v.live, .to = v.wanted};
        int rc = compare_maps(&c, type, whole, &pairs);
        if (rc) return rc;
        record_write(removes ? &removals : &changes, RECORD(FIELD_PAIRS(&pairs)));
    }
    return strategic_root((struct shape){.fields = type, .mode = STRATEGIC_JOIN},
                          mp_read_buf(&removals), mp_read_buf(&changes), out, err);
}

/* Adds the owned part of each element that `step` selects, which is the JSON of its keys or of its whole value. */
static void three_way_add_elements(struct mp list, struct str step, struct mp fields,
                                   struct record_list *owned)
{
    buf_auto struct buf packed = BUF_INIT;
    bool is_added_by_another = fields.count && !mp_get(fields, ".").type;
    if (is_added_by_another || json_parse(step.p, step.n, &packed, NULL)) return;
    struct mp keys = mp_read_buf(&packed);
    mp_each(it, list) {
        buf_auto struct buf part = BUF_INIT;
        bool fits = keys.type == MP_MAP || mp_same(keys, it.value);
        for (struct mp_iter k = mp_items(keys); fits && k.map && mp_iter_next(&k);)
            fits = mp_same(k.value, mp_get_str(it.value, k.key));
        if (!fits) continue;
        three_way_put_owned(it.value, fields, &part);
        record_list_add(owned, FIELD_VALUE(NULL, &part));
    }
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
        struct mp value = lookup_value(&members, step);
        if (!is_map) three_way_add_elements(live, step, it.value, &owned);
        if (value.type == MP_END) continue;
        three_way_put_owned(value, it.value, &part);
        record_list_add_pair(&owned, step, FIELD_VALUE(NULL, &part));
    }
    record_write(out, is_map ? RECORD(FIELD_PAIRS(&owned)) : FIELD_LIST(NULL, &owned));
}
