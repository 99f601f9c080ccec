#include "recorder/earlier/unknown_values.h"

#include "base/mem.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

/* Keys and items are looked up by scanning, so all members of a larger mask count as set. */
enum { MASK_MEMBERS_MAX = 256 };

struct masking {
    const char *text;
    bool is_managed; /* The mask has the format of managedFields, and not that of a patch. */
    struct buf out;
};

static const struct mp whole_value = {.type = MP_BOOL};

static struct mp mask_of_key(const struct masking *m, struct mp mask, struct str key)
{
    if (mask.type != MP_MAP || mask.count > MASK_MEMBERS_MAX || (m->is_managed && !mask.count))
        return whole_value;
    mem_auto char *name = mem_printf("%s%.*s", m->is_managed ? "f:" : "", STR_ARGS(key));
    return mp_get(mask, name);
}

static struct mp mask_of_item(struct mp mask, struct mp item)
{
    struct mp name = mp_get(item, "name");
    if (name.type != MP_STR || mask.count > MASK_MEMBERS_MAX) return (struct mp){0};
    buf_auto struct buf key = BUF_INIT;
    buf_puts(&key, "k:");
    record_write_json(&key, RECORD(FIELD_TEXT("name", name)));
    mp_each(it, mask)
        if (it.map ? str_eq(it.key, buf_str(&key)) : mp_same(mp_get(it.value, "name"), name))
            return it.value;
    return (struct mp){0};
}

static bool mask_names_items(struct mp mask, struct mp list)
{
    mp_each(it, list)
        if (mask_of_item(mask, it.value).type) return true;
    return false;
}

enum mask_place { MASK_ROOT, MASK_METADATA, MASK_ITEM, MASK_FIELD };

/* These fields identify the object or the item, or are not set by the write itself. */
static bool mask_spares(enum mask_place place, struct str key, struct mp mask)
{
    if (place == MASK_ROOT)
        return str_is(key, "apiVersion") || str_is(key, "kind") || str_is(key, "status") ||
               str_is(key, "type");
    if (place == MASK_METADATA)
        return mask.type != MP_MAP || (!str_is(key, "labels") && !str_is(key, "annotations"));
    return str_is(key, place == MASK_ITEM ? "name" : "nodeName");
}

/* A patch removes a field by setting it to null, so the field may have existed before. */
static uint32_t mask_put_removed(struct masking *m, struct mp value, struct mp mask,
                                 enum mask_place place)
{
    uint32_t count = 0;
    if (mask.type != MP_MAP || mask.count > MASK_MEMBERS_MAX || place < MASK_ITEM) return 0;
    mp_each(it, mask) {
        if (it.value.type != MP_NIL || mp_get_str(value, it.key).type) continue;
        mp_put_str(&m->out, it.key);
        mp_put_z(&m->out, m->text);
        count++;
    }
    return count;
}

static void mask_put(struct masking *m, struct mp value, struct mp mask, enum mask_place place)
{
    if (!mask.type) {
        mp_put(&m->out, value);
    } else if (value.type == MP_MAP) {
        size_t mark = mp_begin(&m->out);
        mp_each(it, value) {
            mp_put_str(&m->out, it.key);
            mask_put(m, it.value,
                     mask_spares(place, it.key, mask) ? (struct mp){0}
                                                      : mask_of_key(m, mask, it.key),
                     place == MASK_ROOT && str_is(it.key, "metadata") ? MASK_METADATA : MASK_FIELD);
        }
        mp_end_map(&m->out, mark, value.count + mask_put_removed(m, value, mask, place));
    } else if (value.type == MP_ARRAY && mask_names_items(mask, value)) {
        mp_put_array(&m->out, value.count);
        mp_each(it, value) mask_put(m, it.value, mask_of_item(mask, it.value), MASK_ITEM);
    } else {
        mp_put_z(&m->out, m->text);
    }
}

static struct doc *mask_apply(struct mp object, struct mp mask, bool is_managed, const char *text)
{
    struct masking m = {.text = text, .is_managed = is_managed};
    mask_put(&m, object, mask, MASK_ROOT);
    struct doc *masked = doc_new(m.out.data, m.out.len);
    buf_free(&m.out);
    return masked;
}

static int64_t manager_time_s(struct mp entry)
{
    return mp_is(mp_get(entry, "subresource"), "status")
               ? 0
               : time_parse_s(mp_str(mp_get(entry, "time")));
}

static bool manager_wrote_during(struct mp entry, int64_t from_ms, int64_t to_ms)
{
    int64_t time_s = manager_time_s(entry);
    return time_s && time_s >= from_ms / 1000 && time_s <= to_ms / 1000;
}

struct doc *unknown_values_put(struct mp object, struct mp patch, int64_t from_ms, int64_t to_ms,
                               const char *text)
{
    struct mp entries = mp_path(object, "metadata.managedFields");
    struct doc *masked = NULL;
    if (patch.type == MP_MAP) return mask_apply(object, patch, false, text);
    for (struct mp_iter it = mp_items(entries);
         entries.count <= MASK_MEMBERS_MAX && mp_iter_next(&it);) {
        if (!manager_wrote_during(it.value, from_ms, to_ms)) continue;
        doc_auto struct doc *previous = masked;
        masked = mask_apply(previous ? doc_root(previous) : object, mp_get(it.value, "fieldsV1"),
                            true, text);
    }
    return masked ? masked : mask_apply(object, whole_value, false, text);
}

bool unknown_values_were_written(struct mp object, struct mp earlier, int64_t from_ms,
                                 int64_t to_ms)
{
    mp_each(it, mp_path(earlier, "metadata.managedFields"))
        if (manager_time_s(it.value) >= from_ms / 1000)
            from_ms = (manager_time_s(it.value) + 1) * 1000;
    mp_each(it, mp_path(object, "metadata.managedFields"))
        if (manager_wrote_during(it.value, from_ms, to_ms)) return true;
    return false;
}
