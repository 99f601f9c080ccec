/* Writes records as JSON. A comma is written after every member and item, and the closing bracket then replaces the
 * last comma. */
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/record/record_internal.h"

#include <assert.h>
#include <math.h>

static void json_put_value(struct buf *out, const struct record_field *f);

static void json_put_member(struct buf *out, struct str key, const struct record_field *f, bool map)
{
    if (map) {
        json_write_str(key, out);
        buf_putc(out, ':');
    }
    json_put_value(out, f);
    buf_putc(out, ',');
}

/* Writes the items of a msgpack map or array. Keys that the table `except` defines are skipped; it may be NULL. */
static void json_put_items(struct buf *out, struct mp_iter it, bool map,
                           const struct record_field *except)
{
    while (it.map == map && mp_iter_next(&it))
        if (!except || !record_find(except, it.key))
            json_put_member(out, it.key, &FIELD_VALUE(NULL, it.value), map);
}

static void json_put_list(struct buf *out, const struct record_list *list, bool map)
{
    if (!list->count) return;
    struct mp_cursor all = {list->items.data, list->items.data + list->items.len};
    if (list->json)
        buf_append(out, list->items.data, list->items.len);
    else
        json_put_items(out, (struct mp_iter){.c = all, .left = list->count, .map = map}, map, NULL);
}

static void json_put_struct(struct buf *out, const struct record_layout *layout, const void *base)
{
    const struct record_member *end = record_members_end(layout, base);
    for (const struct record_member *m = layout->members; m < end; m++) {
        struct record_field f = record_member_field(m, base);
        if (layout->array || !record_is_left_out(&f))
            json_put_member(out, str_of(f.name), &f, !layout->array);
    }
}

static void json_put_table(struct buf *out, const struct record_field *table, bool map)
{
    for (const struct record_field *f = table; f->type != RECORD_END; f++) {
        if (f->type == RECORD_GROUP)
            json_put_table(out, f->fields, map);
        else if (f->type == RECORD_ITEMS_OF || f->type == RECORD_OTHERS)
            json_put_items(out, mp_items(mp_whole(f->s.p, f->s.n)), map,
                           f->type == RECORD_OTHERS ? table : NULL);
        else if (f->type == RECORD_MEMBERS_OF)
            json_put_struct(out, f->layout, f->at);
        else if (f->type == RECORD_PAIRS)
            json_put_list(out, f->list, true);
        else if (!record_is_left_out(f))
            json_put_member(out, str_of(f->name), f, map);
    }
}

static void json_put_container(struct buf *out, const struct record_field *f)
{
    bool map = f->type == RECORD_MAP || (f->type == RECORD_STRUCT && !f->layout->array);
    buf_putc(out, map ? '{' : '[');
    if (f->type == RECORD_STRUCT) {
        json_put_struct(out, f->layout, f->at);
    } else if (f->type == RECORD_STRUCTS) {
        for (uint32_t i = 0; i < f->count; i++) {
            struct record_field item = record_struct_at(f, i);
            json_put_member(out, STR(""), &item, false);
        }
    } else if (f->type == RECORD_LIST) {
        json_put_list(out, f->list, false);
    } else {
        assert(f->type == RECORD_MAP || f->type == RECORD_ARRAY);
        json_put_table(out, f->fields, map);
    }
    if (out->data[out->len - 1] == ',') out->len--;
    buf_putc(out, map ? '}' : ']');
}

static void json_put_converted(struct buf *out, const struct record_field *f)
{
    buf_auto struct buf packed = BUF_INIT;
    record_write(&packed, record_if_empty(*f, RECORD_EMPTY_WRITTEN));
    json_write(mp_read_buf(&packed), out);
}

static void json_put_value(struct buf *out, const struct record_field *f)
{
    char text[TIME_TEXT];
    switch (record_is_null(f) ? RECORD_NULL : f->type) {
    case RECORD_NULL:
        buf_puts(out, "null");
        break;
    case RECORD_BOOL:
        buf_puts(out, f->u ? "true" : "false");
        break;
    case RECORD_INT:
        buf_put_int(out, f->i);
        break;
    case RECORD_UINT:
        buf_put_uint(out, f->u);
        break;
    case RECORD_DOUBLE:
    case RECORD_EDIT:
        if (f->decimals && isfinite(f->d))
            buf_printf(out, "%.*f", f->decimals, f->d);
        else
            json_put_converted(out, f);
        break;
    case RECORD_DIGITS:
    case RECORD_TIME_S:
    case RECORD_TIME_MS:
    case RECORD_TIME_US:
        json_write_str(str_of(record_text(f, text)), out);
        break;
    case RECORD_TEXT:
        json_write_str(f->s, out);
        break;
    case RECORD_BYTES:
        buf_putc(out, '"');
        base64_encode(f->s, out);
        buf_putc(out, '"');
        break;
    case RECORD_ENCODED:
        json_write((struct mp){.raw = f->s}, out);
        break;
    case RECORD_JSON:
        buf_append(out, f->s.n ? f->s.p : "null", f->s.n ? f->s.n : strlen("null"));
        break;
    default:
        json_put_container(out, f);
    }
}

void record_write_json(struct buf *out, struct record_field record)
{
    if (!record_is_left_out(&record)) json_put_value(out, &record);
}

void record_list_add_json(struct record_list *list, struct record_field item)
{
    assert(list->json || !list->count);
    if (record_is_left_out(&item)) return;
    json_put_member(&list->items, STR(""), &item, false);
    list->json = true;
    list->count++;
}
