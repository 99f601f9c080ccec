#include "cli/past/text/values.h"

#include "proto/codec/json.h"

enum { BEFORE = 16 }; /* The maximum number of bytes shown before the first difference. */

void value_text(struct mp value, struct buf *out)
{
    if (value.type == MP_END)
        buf_puts(out, "<none>");
    else if (value.type == MP_STR)
        buf_append(out, value.s.n ? value.s.p : "\"\"", value.s.n ? value.s.n : 2);
    else
        json_write(value, out);
}

static bool is_inside_character(const struct buf *b, size_t at)
{
    return at < b->len && (b->data[at] & 0xc0) == 0x80;
}

static void cut(struct buf *b, size_t from, size_t width)
{
    size_t to = b->len - from > width ? from + width : b->len;
    while (is_inside_character(b, to)) to++;
    struct buf out = BUF_INIT;
    if (from) buf_puts(&out, "...");
    buf_append(&out, b->data + from, to - from);
    if (to < b->len) buf_puts(&out, "...");
    buf_free(b);
    *b = out;
}

void values_shorten(struct buf *old, struct buf *new, size_t width)
{
    if (old->len <= width && new->len <= width) return;
    size_t same = 0, begin;
    while (same < old->len && same < new->len && old->data[same] == new->data[same]) same++;
    for (begin = same; begin && same - begin < BEFORE && old->data[begin - 1] != '\n';) begin--;
    while (begin && (is_inside_character(old, begin) || is_inside_character(new, begin))) begin--;
    if (same < width / 2) begin = 0; /* The difference is visible without cutting the start. */
    cut(old, begin < old->len ? begin : old->len, width);
    cut(new, begin < new->len ? begin : new->len, width);
}
