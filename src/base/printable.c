#include "base/printable.h"

#include "base/mem.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>

enum { NOT_UTF8 = 0x110000 };

struct code_range {
    uint32_t first, last;
};

/* The code points that are escaped. The joiners U+200C and U+200D are deliberately left out, because several writing
 * systems need them. */
static const struct code_range escaped_codes[] = {
    {.first = 0x00, .last = 0x1f},     {.first = 0x7f, .last = 0x9f},
    {.first = 0x61c, .last = 0x61c},   {.first = 0x200b, .last = 0x200b},
    {.first = 0x200e, .last = 0x200f}, {.first = 0x2028, .last = 0x202e},
    {.first = 0x2060, .last = 0x206f}, {.first = 0xfeff, .last = 0xfeff},
    {.first = 0xfff9, .last = 0xfffb}, {.first = NOT_UTF8, .last = NOT_UTF8},
};

/* The code points that are displayed as blank space. */
static const struct code_range blank_codes[] = {
    {.first = ' ', .last = ' '},       {.first = 0xa0, .last = 0xa0},
    {.first = 0x115f, .last = 0x1160}, {.first = 0x1680, .last = 0x1680},
    {.first = 0x2000, .last = 0x200a}, {.first = 0x202f, .last = 0x202f},
    {.first = 0x205f, .last = 0x205f}, {.first = 0x2800, .last = 0x2800},
    {.first = 0x3000, .last = 0x3000}, {.first = 0x3164, .last = 0x3164},
    {.first = 0xffa0, .last = 0xffa0},
};

static bool code_is_in(uint32_t code, const struct code_range *ranges, size_t count)
{
    for (size_t i = 0; i < count && ranges[i].first <= code; i++)
        if (code <= ranges[i].last) return true;
    return false;
}

/* Returns the code point at this offset and stores its length in bytes. For invalid UTF-8, returns NOT_UTF8 with a
 * length of 1. */
static uint32_t code_at(struct str text, size_t at, size_t *length)
{
    const unsigned char *p = (const unsigned char *)text.p + at;
    size_t n = *p >= 0xf0 ? 4 : *p >= 0xe0 ? 3 : 2;
    *length = 1;
    if (*p < 0x80) return *p;
    if (n > text.n - at || !str_is_utf8((struct str){text.p + at, n})) return NOT_UTF8;
    uint32_t code = *p & (0x7fU >> n);
    for (size_t i = 1; i < n; i++) code = code << 6 | (p[i] & 0x3f);
    *length = n;
    return code;
}

static bool code_needs_escape(uint32_t code, enum printable_form form)
{
    if (code == '"' || code == '\\') return form == PRINTABLE_QUOTED;
    if (code == '\n' || code == '\t') return form == PRINTABLE_LINE || form == PRINTABLE_QUOTED;
    return code_is_in(code, escaped_codes, COUNT_OF(escaped_codes));
}

size_t printable_span(struct str text, enum printable_form form)
{
    size_t at = 0, length;
    while (at < text.n) {
        unsigned char c = (unsigned char)text.p[at];
        length = 1;
        bool ordinary = c >= ' ' && c < 0x7f && form != PRINTABLE_QUOTED;
        if (!ordinary && code_needs_escape(code_at(text, at, &length), form)) break;
        at += length;
    }
    return at;
}

static void put_escape(uint32_t code, unsigned char first_byte, enum printable_form form,
                       struct buf *out)
{
    if (form == PRINTABLE_JSON)
        buf_printf(out, "\\u%04x", code == NOT_UTF8 ? 0xfffd : code);
    else if (code == '"' || code == '\\')
        buf_printf(out, "\\%c", (char)code);
    else if (code == '\n' || code == '\t')
        buf_puts(out, code == '\n' ? "\\n" : "\\t");
    else if (code <= 0xff || code == NOT_UTF8)
        buf_printf(out, "\\x%02x", code == NOT_UTF8 ? first_byte : code);
    else
        buf_printf(out, "\\u%04x", code);
}

static void put_escaped(struct str text, enum printable_form form, struct buf *out)
{
    while (text.n) {
        size_t plain = printable_span(text, form), length = 0;
        buf_append(out, text.p, plain);
        if (plain < text.n)
            put_escape(code_at(text, plain, &length), (unsigned char)text.p[plain], form, out);
        text = (struct str){text.p + plain + length, text.n - plain - length};
    }
}

void printable_escape(struct buf *b, size_t from, enum printable_form form)
{
    if (from == b->len) return;
    from += printable_span((struct str){b->data + from, b->len - from}, form);
    if (from == b->len) return;
    buf_auto struct buf rest = BUF_INIT;
    buf_append(&rest, b->data + from, b->len - from);
    b->len = from;
    put_escaped(buf_str(&rest), form, b);
}

void printable_put(struct str text, struct buf *out)
{
    /* This allocates the buffer, so that it can be printed even if the text is empty. */
    buf_puts(out, "");
    put_escaped(text, PRINTABLE_LINE, out);
}

void printable_put_quoted(struct str text, struct buf *out)
{
    buf_putc(out, '"');
    put_escaped(text, PRINTABLE_QUOTED, out);
    buf_putc(out, '"');
}

void printable_put_word(struct str text, struct buf *out)
{
    bool plain = true;
    for (size_t at = 0, length; plain && at < text.n; at += length) {
        uint32_t code = code_at(text, at, &length);
        plain = code != '"' && !code_needs_escape(code, PRINTABLE_LINE) &&
                !code_is_in(code, blank_codes, COUNT_OF(blank_codes));
    }
    (plain ? printable_put : printable_put_quoted)(text, out);
}

void printable_put_argument(struct str word, struct buf *out)
{
    buf_auto struct buf printable = BUF_INIT;
    bool plain = word.n > 0;
    for (size_t i = 0; i < word.n; i++)
        plain &= isalnum((unsigned char)word.p[i]) || (word.p[i] && strchr("./-_:@", word.p[i]));
    printable_put(word, &printable);
    if (!plain) buf_putc(out, '\'');
    for (size_t i = 0; i < printable.len; i++)
        if (printable.data[i] == '\'')
            buf_puts(out, "'\\''");
        else
            buf_putc(out, printable.data[i]);
    if (!plain) buf_putc(out, '\'');
}

static bool printable_take(const char **format, const char *conversion)
{
    if (!str_starts(str_of(*format), conversion)) return false;
    *format += strlen(conversion);
    return true;
}

static void printable_format_command(struct buf *out, const char *format, va_list args)
{
    while (*format) {
        if (printable_take(&format, "%s")) {
            printable_put_argument(str_of(va_arg(args, const char *)), out);
        } else if (printable_take(&format, "%.*s")) {
            size_t n = (size_t)va_arg(args, int);
            printable_put_argument((struct str){va_arg(args, const char *), n}, out);
        } else if (printable_take(&format, "%d")) {
            buf_printf(out, "%d", va_arg(args, int));
        } else if (printable_take(&format, "%u")) {
            buf_printf(out, "%u", va_arg(args, unsigned));
        } else if (printable_take(&format, "%lld") || printable_take(&format, "%ld")) {
            buf_printf(out, "%lld", va_arg(args, long long));
        } else if (printable_take(&format, "%llu") || printable_take(&format, "%lu") ||
                   printable_take(&format, "%zu")) {
            buf_printf(out, "%llu", va_arg(args, unsigned long long));
        } else {
            assert(*format != '%'); /* No command needs another conversion. */
            buf_putc(out, *format++);
        }
    }
}

void printable_put_command(struct buf *out, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    printable_format_command(out, format, args);
    va_end(args);
}

char *printable_command(const char *format, ...)
{
    struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    printable_format_command(&text, format, args);
    va_end(args);
    return buf_detach(&text);
}
