#include "proto/schema/causes.h"
#include "base/buf.h"
#include "base/mem.h"
#include "proto/codec/json.h"

/* A client may send a list with a million invalid items, so both the number and the length of messages are limited. */
enum { CAUSES_MAX = 64, SHOWN_MAX = 1024, WRITTEN_MAX = 64 * 1024 };

bool causes_full(const struct causes *c)
{
    return c->count == CAUSES_MAX;
}

void causes_put_text(struct str text, struct buf *out)
{
    size_t shown = text.n < SHOWN_MAX ? text.n : SHOWN_MAX;
    buf_putc(out, '"');
    for (size_t i = 0; i < shown; i++) {
        unsigned char ch = (unsigned char)text.p[i];
        if (ch == '"' || ch == '\\')
            buf_printf(out, "\\%c", ch);
        else if (ch == '\n')
            buf_puts(out, "\\n");
        else if (ch == '\t')
            buf_puts(out, "\\t");
        else if (ch < 0x20 || ch == 0x7f)
            buf_printf(out, "\\x%02x", ch);
        else
            buf_putc(out, (char)ch);
    }
    buf_puts(out, shown < text.n ? "...\"" : "\"");
}

void causes_put_value(const struct causes *c, struct mp value, struct buf *out)
{
    size_t most = out->len + SHOWN_MAX;
    buf_puts(out, ""); /* This ensures that out->data is a valid string. */
    if (causes_full(c)) return;
    if (value.type == MP_STR) {
        causes_put_text(value.s, out);
        return;
    }
    if (value.raw.n <= WRITTEN_MAX) {
        json_write(value, out);
        if (out->len <= most) return;
        out->len = most;
        /* The text must not be truncated inside a UTF-8 character. */
        while ((out->data[out->len] & 0xc0) == 0x80) out->len--;
    }
    buf_puts(out, "...");
}

void causes_add(struct causes *c, const char *reason, const char *field, const char *format, ...)
{
    if (causes_full(c)) return;
    if (c->count == c->cap) {
        c->cap = c->cap ? 2 * c->cap : 4;
        c->items = mem_resize(c->items, c->cap * sizeof *c->items);
    }
    struct buf message = BUF_INIT;
    buf_reserve(&message, 1)[0] = '\0';
    va_list args;
    va_start(args, format);
    buf_vprintf(&message, format, args);
    va_end(args);
    c->items[c->count++] = (struct cause){reason, mem_strdup(field), buf_detach(&message)};
}

void causes_put_message(const struct causes *c, const char *group, const char *kind,
                        struct str name, struct buf *out)
{
    buf_printf(out, "%s%s%s \"%.*s\" is invalid: ", kind, group[0] ? "." : "", group,
               STR_ARGS(name));
    if (c->count > 1) buf_putc(out, '[');
    for (size_t i = 0; i < c->count; i++)
        buf_printf(out, "%s%s: %s", i ? ", " : "", c->items[i].field, c->items[i].message);
    if (c->count > 1) buf_putc(out, ']');
}

void causes_cut(struct causes *c, size_t count)
{
    for (; c->count > count; c->count--) {
        mem_free(c->items[c->count - 1].field);
        mem_free(c->items[c->count - 1].message);
    }
}

void causes_free(struct causes *c)
{
    causes_cut(c, 0);
    mem_free(c->items);
    *c = (struct causes){0};
}
