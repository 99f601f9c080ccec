#include "net/s3/s3_xml.h"

#include "base/mem.h"

#include <ctype.h>

static const char *xml_find(const char *from, const char *end, const char *text)
{
    return memmem(from, (size_t)(end - from), text, strlen(text));
}

bool s3_xml_next(struct str *rest, const char *name, struct str *content)
{
    if (!rest->n) return false;
    mem_auto char *open = mem_printf("<%s", name), *close = mem_printf("</%s>", name);
    const char *end = rest->p + rest->n, *p = rest->p;
    do {
        if (!(p = xml_find(p, end, open))) return false;
        p += strlen(open);
    } while (p < end && *p != '>' && *p != '/' && !isspace((unsigned char)*p));
    if (!(p = xml_find(p, end, ">"))) return false;
    bool is_empty = p++ [-1] == '/';
    const char *content_end = is_empty ? p : xml_find(p, end, close);
    if (!content_end) return false;
    *content = (struct str){p, (size_t)(content_end - p)};
    p = is_empty ? p : content_end + strlen(close);
    *rest = (struct str){p, (size_t)(end - p)};
    return true;
}

/* Returns the ASCII character that a reference such as "amp" or "#34" stands for, or 0. Servers escape only ASCII. */
static char xml_character(struct str reference)
{
    static const struct {
        const char *name;
        char character;
    } named[] = {{.name = "amp", .character = '&'},
                 {.name = "lt", .character = '<'},
                 {.name = "gt", .character = '>'},
                 {.name = "quot", .character = '"'},
                 {.name = "apos", .character = '\''}};
    for (size_t i = 0; i < COUNT_OF(named); i++)
        if (str_is(reference, named[i].name)) return named[i].character;
    if (!str_starts(reference, "#")) return 0;
    mem_auto char *digits = mem_strndup(reference.p + 1, reference.n - 1);
    char *end;
    unsigned long code = *digits == 'x' ? strtoul(digits + 1, &end, 16) : strtoul(digits, &end, 10);
    return (char)(*end || code > 0x7f ? 0 : code);
}

bool s3_xml_text(struct str document, const char *name, struct buf *out)
{
    enum { REFERENCE_MAX = 10 };
    struct str text = {0};
    bool found = s3_xml_next(&document, name, &text);
    buf_puts(out, "");
    for (size_t i = 0; i < text.n; i++) {
        size_t left = text.n - i < REFERENCE_MAX ? text.n - i : REFERENCE_MAX;
        const char *start = text.p + i, *end = *start == '&' ? memchr(start, ';', left) : NULL;
        char character = 0;
        if (end) character = xml_character((struct str){start + 1, (size_t)(end - start - 1)});
        if (character) i += (size_t)(end - start);
        buf_append(out, character ? &character : start, 1);
    }
    return found;
}
