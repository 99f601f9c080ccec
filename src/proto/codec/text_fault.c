#include "proto/codec/text_fault.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <string.h>

static const struct {
    const char *bytes, *name;
} spaces[] = {
    {.bytes = "\xc2\xa0", .name = "a no-break space"},
    {.bytes = "\xe2\x80\xaf", .name = "a no-break space"},
    {.bytes = "\xe2\x80\x87", .name = "a no-break space"},
    {.bytes = "\xe3\x80\x80", .name = "a full-width space"},
    {.bytes = "\xe2\x80\x82", .name = "a wide space"},
    {.bytes = "\xe2\x80\x83", .name = "a wide space"},
    {.bytes = "\xe2\x80\x89", .name = "a thin space"},
    {.bytes = "\xe2\x80\x8b", .name = "an invisible character"},
    {.bytes = "\xef\xbb\xbf", .name = "an invisible character"},
};
enum { SPACES = COUNT_OF(spaces) };

static size_t find_space(struct str text)
{
    size_t i = 0;
    while (i < SPACES && !str_starts(text, spaces[i].bytes)) i++;
    return i;
}

size_t text_special_space(struct str text)
{
    size_t i = find_space(text);
    return i < SPACES ? strlen(spaces[i].bytes) : 0;
}

bool text_fault_encoding(struct str text, size_t skipped, struct error *err)
{
    struct str line;
    for (unsigned n = (unsigned)skipped + 1; str_split(&text, '\n', &line); n++)
        if (text_line_check(line, n, err)) return true;
    return false;
}

/* Control characters are not allowed anywhere in YAML. */
static bool fault_of_control(struct str text, size_t skipped, struct error *err)
{
    size_t line = skipped + 1;
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        line += c == '\n';
        if ((c >= ' ' && c != 0x7f) || strchr("\t\r\n", c)) continue;
        error_set(err, E_INVALID, "line %zu has control characters (0x%02x): remove them", line, c);
        return true;
    }
    return false;
}

static struct str rest_of(struct str line, size_t from)
{
    return (struct str){line.p + from, line.n - from};
}

static size_t skip_indentation(struct str line)
{
    size_t i = 0;
    while (i < line.n && (line.p[i] == ' ' || line.p[i] == '-')) i++;
    return i;
}

/* Looks for a special space where YAML needs a plain one, which is in the indentation or after the first colon. Returns
 * its index in `spaces`, or SPACES if there is none. */
static size_t find_misplaced_space(struct str line)
{
    size_t begin = skip_indentation(line);
    if (text_special_space(rest_of(line, begin))) return find_space(rest_of(line, begin));
    const char *colon = begin < line.n ? memchr(line.p + begin, ':', line.n - begin) : NULL;
    return colon ? find_space(rest_of(line, (size_t)(colon - line.p) + 1)) : SPACES;
}

/* Looks for a special space in the line of the error or shortly before it. Earlier lines matter because "name:"
 * followed by a special space is parsed as a string, which YAML continues on the next line. */
static bool fault_of_space(struct str text, struct text_place at, struct error *err)
{
    enum { BEFORE_MAX = 3 };
    size_t found = SPACES, number = 0;
    struct str line;
    for (size_t n = 0; n <= at.line && str_split(&text, '\n', &line); n++) {
        size_t space = find_misplaced_space(line);
        if (space == SPACES || n + BEFORE_MAX < at.line) continue;
        found = space;
        number = n + 1;
    }
    if (found == SPACES) return false;
    error_set(err, E_INVALID, "line %zu has %s: use plain spaces", number + at.skipped,
              spaces[found].name);
    return true;
}

static bool fault_of_line(struct str line, struct text_place at, struct error *err)
{
    size_t number = at.line + at.skipped + 1, indentation = skip_indentation(line);
    if (indentation < line.n && line.p[indentation] == '\t' && at.column <= indentation) {
        error_set(err, E_INVALID, "line %zu is indented by a tab: use spaces", number);
        return true;
    }
    if (!str_starts(line, "```")) return false;
    error_set(err, E_INVALID, "line %zu is a Markdown code fence (```): remove it", number);
    return true;
}

bool text_fault_yaml(struct str text, struct text_place at, struct error *err)
{
    struct str rest = text, line = {0};
    if (text_fault_encoding(text, at.skipped, err) || fault_of_control(text, at.skipped, err))
        return true;
    for (size_t n = 0; n <= at.line; n++)
        if (!str_split(&rest, '\n', &line)) return false;
    return fault_of_line(line, at, err) || fault_of_space(text, at, err);
}
