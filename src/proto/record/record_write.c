/* Writes records as msgpack. */
#include "proto/record/record_internal.h"

#include <assert.h>

static void put_value(struct buf *out, const struct record_field *f);

/* Appends the field's value, preceded by its name if `named` is set. Returns false, and appends nothing, if the field
 * is omitted. */
static inline bool put_field(struct buf *out, const struct record_field *f, bool named)
{
    if (record_is_left_out(f)) return false;
    if (named) mp_put_z(out, f->name);
    put_value(out, f);
    return true;
}

static uint32_t put_items_of(struct buf *out, struct str container, bool map)
{
    if (!container.n) return 0;
    struct mp_cursor c = {container.p, container.p + container.n};
    struct mp head;
    if (!mp_step(&c, &head) || head.type != (map ? MP_MAP : MP_ARRAY)) return 0;
    buf_append(out, c.p, (size_t)(c.end - c.p));
    return head.count;
}

static uint32_t put_others(struct buf *out, const struct record_field *table, struct str map)
{
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(mp_whole(map.p, map.n)); it.map && mp_iter_next(&it);) {
        if (record_find(table, it.key)) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        count++;
    }
    return count;
}

static uint32_t put_members(struct buf *out, const struct record_layout *layout, const void *base)
{
    const struct record_member *end = record_members_end(layout, base);
    uint32_t count = 0;
    for (const struct record_member *m = layout->members; m < end; m++) {
        struct record_field f = record_member_field(m, base);
        if (layout->array && f.empty == RECORD_EMPTY_OMITTED) f.empty = RECORD_EMPTY_WRITTEN;
        count += put_field(out, &f, !layout->array);
    }
    return count;
}

/* Writes the fields of a table, and returns the number of pairs or items written. */
static uint32_t put_table(struct buf *out, const struct record_field *table, bool map)
{
    uint32_t count = 0;
    for (const struct record_field *f = table; f->type != RECORD_END; f++) {
        if (f->type < RECORD_GROUP) {
            count += put_field(out, f, map);
        } else if (f->type == RECORD_GROUP) {
            count += put_table(out, f->fields, map);
        } else if (f->type == RECORD_ITEMS_OF) {
            count += put_items_of(out, f->s, map);
        } else if (f->type == RECORD_MEMBERS_OF) {
            count += put_members(out, f->layout, f->at);
        } else if (f->type == RECORD_OTHERS) {
            count += put_others(out, table, f->s);
        } else {
            mp_put_raw(out, buf_str(&f->list->items));
            count += f->list->count;
        }
    }
    return count;
}

/* Runs of unchanged pairs are copied in one piece. */
static uint32_t put_edited(struct buf *out, const struct record_field *table, struct mp map)
{
    uint64_t done = 0; /* Has one bit for each field of the table that has been handled. */
    uint32_t count = 0;
    struct mp_iter it = mp_items(map);
    const char *same = it.c.p, *pair = same;
    buf_reserve(out, map.raw.n + 64);
    for (; mp_iter_next(&it); pair = it.c.p) {
        const struct record_field *f = record_find(table, it.key);
        count += !f;
        if (!f) continue;
        assert(f - table < 64);
        done |= (uint64_t)1 << (f - table);
        mp_put_raw(out, (struct str){same, (size_t)(pair - same)});
        count += put_field(out, f, true);
        same = it.c.p;
    }
    mp_put_raw(out, (struct str){same, (size_t)(pair - same)});
    for (const struct record_field *f = table; f->type != RECORD_END; f++, done >>= 1)
        if (!(done & 1)) count += put_field(out, f, true);
    return count;
}

static void put_struct(struct buf *out, const struct record_layout *layout, const void *base)
{
    size_t mark = mp_begin(out);
    (layout->array ? mp_end_array : mp_end_map)(out, mark, put_members(out, layout, base));
}

static void put_container(struct buf *out, const struct record_field *f)
{
    if (f->type == RECORD_STRUCT) {
        put_struct(out, f->layout, f->at);
    } else if (f->type == RECORD_STRUCTS) {
        mp_put_array(out, f->count);
        for (uint32_t i = 0; i < f->count; i++)
            put_struct(out, f->layout, record_struct_at(f, i).at);
    } else if (f->type == RECORD_EDIT) {
        size_t mark = mp_begin(out);
        mp_end_map(out, mark, put_edited(out, f->fields, mp_whole(f->at, f->count)));
    } else if (f->type == RECORD_LIST) {
        assert(!f->list->json);
        mp_put_array(out, f->list->count);
        mp_put_raw(out, buf_str(&f->list->items));
    } else {
        assert(f->type == RECORD_MAP || f->type == RECORD_ARRAY);
        size_t mark = mp_begin(out);
        uint32_t count = put_table(out, f->fields, f->type == RECORD_MAP);
        (f->type == RECORD_MAP ? mp_end_map : mp_end_array)(out, mark, count);
    }
}

static void put_value(struct buf *out, const struct record_field *f)
{
    char text[TIME_TEXT];
    switch (record_is_null(f) ? RECORD_NULL : f->type) {
    case RECORD_NULL:
        mp_put_nil(out);
        break;
    case RECORD_BOOL:
        mp_put_bool(out, f->u);
        break;
    case RECORD_INT:
        mp_put_int(out, f->i);
        break;
    case RECORD_UINT:
        mp_put_uint(out, f->u);
        break;
    case RECORD_DOUBLE:
        mp_put_double(out, f->d);
        break;
    case RECORD_DIGITS:
    case RECORD_TIME_S:
    case RECORD_TIME_MS:
    case RECORD_TIME_US:
        mp_put_z(out, record_text(f, text));
        break;
    case RECORD_TEXT:
        mp_put_str(out, f->s);
        break;
    case RECORD_BYTES:
        mp_put_bin(out, f->s.p, f->s.n);
        break;
    case RECORD_ENCODED:
        mp_put_raw(out, f->s.n ? f->s : STR("\xc0"));
        break;
    default:
        put_container(out, f);
    }
}

void record_write(struct buf *out, struct record_field record)
{
    put_field(out, &record, false);
}

void record_list_add(struct record_list *list, struct record_field item)
{
    list->count += put_field(&list->items, &item, false);
}

void record_list_add_pair(struct record_list *list, struct str key, struct record_field value)
{
    if (record_is_left_out(&value)) return;
    mp_put_str(&list->items, key);
    record_list_add(list, value);
}

struct mp record_list_end(struct record_list *list)
{
    struct buf *b = &list->items;
    size_t size = b->len;
    buf_putc(b, '\0');
    /* This frees the first byte for the header, as mp_begin would have done. */
    memmove(b->data + 1, b->data, size);
    mp_end_array(b, 0, list->count);
    return mp_whole(b->data, b->len);
}

void record_list_free(struct record_list *list)
{
    buf_free(&list->items);
    *list = (struct record_list){0};
}
