/* The CEL string functions, which index by character rather than by byte. Results are measured before they are written,
 * because a replacement can be far longer than its inputs. */
#include "kube/cel/container.h"
#include "kube/cel/function.h"
#include "kube/cel/text.h"
#include "kube/cel/utf8.h"

static struct str part(struct str s, size_t start, size_t end)
{
    return (struct str){s.p + start, end - start};
}

/* Returns the byte offset of the first occurrence of `what` at or after `at`, or SIZE_MAX if there is none. */
static size_t find(struct str s, size_t at, struct str what)
{
    if (!what.n) return at;
    const char *hit = s.n > at ? memmem(s.p + at, s.n - at, what.p, what.n) : NULL;
    return hit ? (size_t)(hit - s.p) : SIZE_MAX;
}

static struct cel_value string_contains(CEL_CALL)
{
    return cel_bool(find(args[0].s, 0, args[1].s) != SIZE_MAX);
}

static struct cel_value string_starts_with(CEL_CALL)
{
    struct str s = args[0].s, head = args[1].s;
    return cel_bool(s.n >= head.n && str_eq(part(s, 0, head.n), head));
}

static struct cel_value string_ends_with(CEL_CALL)
{
    struct str s = args[0].s, tail = args[1].s;
    return cel_bool(s.n >= tail.n && str_eq(part(s, s.n - tail.n, s.n), tail));
}

static struct cel_value string_char_at(CEL_CALL)
{
    int64_t i = args[1].i, length = (int64_t)utf8_count(args[0].s);
    if (i < 0 || i > length) return cel_fail(run, "index out of range: %lld", (long long)i);
    size_t at = utf8_offset(args[0].s, (size_t)i);
    return cel_string(part(args[0].s, at, i == length ? at : at + utf8_width(args[0].s.p[at])));
}

static struct cel_value index_at(struct str s, size_t byte)
{
    return cel_int(byte == SIZE_MAX ? -1 : (int64_t)utf8_count(part(s, 0, byte)));
}

static struct cel_value string_index(CEL_CALL)
{
    int64_t start = count > 2 ? args[2].i : 0;
    if (start < 0) return cel_fail(run, "index out of range: %lld", (long long)start);
    if (start > (int64_t)utf8_count(args[0].s)) return cel_int(args[1].s.n ? -1 : start);
    return index_at(args[0].s, find(args[0].s, utf8_offset(args[0].s, (size_t)start), args[1].s));
}

static struct cel_value string_last_index(CEL_CALL)
{
    struct str s = args[0].s, what = args[1].s;
    int64_t length = (int64_t)utf8_count(s), start = count > 2 ? args[2].i : length;
    size_t last = SIZE_MAX;
    if (start < 0) return cel_fail(run, "index out of range: %lld", (long long)start);
    if (start > length) return cel_int(-1);
    size_t limit = utf8_offset(s, (size_t)start);
    if (!what.n) return cel_int(start);
    for (size_t at = find(s, 0, what); at <= limit && cel_charge_work(run, 1);
         at = find(s, at + 1, what))
        last = at;
    return index_at(s, last);
}

static struct cel_value string_substring(CEL_CALL)
{
    int64_t length = (int64_t)utf8_count(args[0].s), start = args[1].i;
    int64_t end = count > 2 ? args[2].i : length;
    if (start > end)
        return cel_fail(run, "invalid substring range. start: %lld, end: %lld", (long long)start,
                        (long long)end);
    if (start < 0 || start > length)
        return cel_fail(run, "index out of range: %lld", (long long)start);
    if (end > length) return cel_fail(run, "index out of range: %lld", (long long)end);
    return cel_string(part(args[0].s, utf8_offset(args[0].s, (size_t)start),
                           utf8_offset(args[0].s, (size_t)end)));
}

/* Swaps the case of the 26 ASCII letters that start at `first`. All other characters are unchanged. */
static struct cel_value change_case(struct cel_run *run, struct str s, char first)
{
    struct cel_value copy = cel_copy_text(run, s);
    char *text = (char *)copy.s.p; /* The string is a fresh copy, so it may be modified. */
    for (size_t i = 0; i < copy.s.n; i++)
        if (text[i] >= first && text[i] < first + 26) text[i] ^= 0x20;
    return copy;
}

static struct cel_value string_lower(CEL_CALL)
{
    return change_case(run, args[0].s, 'A');
}

static struct cel_value string_upper(CEL_CALL)
{
    return change_case(run, args[0].s, 'a');
}

static bool is_space(uint32_t c)
{
    return c == ' ' || (c >= 9 && c <= 13) || c == 0x85 || c == 0xa0 || c == 0x1680 ||
           (c >= 0x2000 && c <= 0x200a) || c == 0x2028 || c == 0x2029 || c == 0x202f ||
           c == 0x205f || c == 0x3000;
}

static struct cel_value string_trim(CEL_CALL)
{
    struct str s = args[0].s;
    size_t start = 0, end = 0;
    while (start < s.n && is_space(utf8_get(s, start))) start += utf8_width(s.p[start]);
    for (size_t i = end = start; i < s.n; i += utf8_width(s.p[i]))
        if (!is_space(utf8_get(s, i))) end = i + utf8_width(s.p[i]);
    return cel_string(part(s, start, end));
}

/* Returns the offset at which the next piece ends: at `separator`, or after one character if the separator is empty.
 * Returns SIZE_MAX for the last piece. */
static size_t next_cut(struct str s, size_t at, struct str separator)
{
    if (separator.n) return find(s, at, separator);
    size_t next = at + (at < s.n ? utf8_width(s.p[at]) : 0);
    return next < s.n ? next : SIZE_MAX;
}

static struct cel_value string_split(CEL_CALL)
{
    struct str s = args[0].s, separator = args[1].s;
    int64_t limit = count > 2 ? args[2].i : -1;
    struct cel_builder pieces = {0};
    size_t at = 0, cut;
    if (limit == 0 || (!s.n && !separator.n)) return cel_list(NULL, 0);
    while (pieces.count + 1 != limit && (cut = next_cut(s, at, separator)) != SIZE_MAX) {
        cel_add(run, &pieces, cel_string(part(s, at, cut)));
        if (run->stopped) break;
        at = cut + separator.n;
    }
    cel_add(run, &pieces, cel_string(part(s, at, s.n)));
    return cel_list(pieces.items, pieces.count);
}

/* Returns the offset of the next occurrence of `from`, or SIZE_MAX if there is none. An empty `from` matches before
 * each character and at the end. */
static size_t next_hit(struct str s, size_t at, struct str from, bool first)
{
    if (from.n) return find(s, at, from);
    if (first) return 0;
    return at < s.n ? at + utf8_width(s.p[at]) : SIZE_MAX;
}

static struct cel_value string_replace(CEL_CALL)
{
    struct str s = args[0].s, from = args[1].s, to = args[2].s;
    uint64_t limit = count > 3 && args[3].i >= 0 ? args[3].u : UINT64_MAX, hits = 0;
    for (size_t at = 0; hits < limit; hits++) {
        size_t hit = next_hit(s, at, from, hits == 0);
        if (hit == SIZE_MAX) break;
        at = hit + from.n;
    }
    if (!hits) return args[0];
    size_t rest = s.n - hits * from.n;
    if (to.n && hits > (CEL_MEMORY_MAX - rest) / to.n) {
        /* This oversized allocation stops the evaluation with the memory limit error. */
        cel_alloc(run, CEL_MEMORY_MAX, 2);
        return cel_null();
    }
    char *text = cel_alloc(run, rest + hits * to.n + 1, 1), *end = text;
    for (size_t at = 0, copied = 0, n = 0; text && n < hits; n++) {
        size_t hit = next_hit(s, at, from, n == 0);
        end = mempcpy(end, s.p + copied, hit - copied);
        end = to.n ? mempcpy(end, to.p, to.n) : end;
        at = hit + from.n;
        copied = at;
        if (n + 1 == hits) end = mempcpy(end, s.p + copied, s.n - copied);
    }
    return cel_string((struct str){text, (size_t)(end - text)});
}

static struct cel_value list_join(CEL_CALL)
{
    struct str separator = count > 1 ? args[1].s : (struct str){0};
    size_t n = 0;
    for (struct cel_iter it = cel_items(args[0]); cel_next(run, &it);) {
        if (it.value.kind != CEL_STRING) return cel_fail(run, "no such overload");
        n += it.value.s.n + (it.i > 1 ? separator.n : 0);
    }
    char *text = cel_alloc(run, n + 1, 1), *end = text;
    for (struct cel_iter it = cel_items(args[0]); text && cel_next(run, &it);) {
        if (it.i > 1 && separator.n) end = mempcpy(end, separator.p, separator.n);
        if (it.value.s.n) end = mempcpy(end, it.value.s.p, it.value.s.n);
    }
    return cel_string((struct str){text, (size_t)(end - text)});
}

static struct cel_value string_quote(CEL_CALL)
{
    static const char special[] = "\a\b\f\n\r\t\v\\\"", letters[] = "abfnrtv\\\"";
    struct buf text buf_auto = BUF_INIT;
    buf_putc(&text, '"');
    for (size_t i = 0; i < args[0].s.n; i++) {
        const char *c = memchr(special, args[0].s.p[i], sizeof special - 1);
        if (c) buf_putc(&text, '\\');
        buf_putc(&text, c ? letters[c - special] : args[0].s.p[i]);
    }
    buf_putc(&text, '"');
    return cel_text_from_buf(run, &text);
}

/* Escapes a key for use as one segment of a JSON Pointer. */
static struct cel_value string_escape_key(CEL_CALL)
{
    struct buf text buf_auto = BUF_INIT;
    for (size_t i = 0; i < args[0].s.n; i++) {
        char c = args[0].s.p[i];
        if (c == '~' || c == '/')
            buf_puts(&text, c == '~' ? "~0" : "~1");
        else
            buf_putc(&text, c);
    }
    return cel_text_from_buf(run, &text);
}

const struct cel_function_row cel_library_strings[] = {
    {.name = "contains",
     .signature = "string.(string) bool",
     .run = string_contains,
     .cost = CEL_COST_CONTAINS},
    {.name = "startsWith",
     .signature = "string.(string) bool",
     .run = string_starts_with,
     .cost = CEL_COST_PREFIX},
    {.name = "endsWith",
     .signature = "string.(string) bool",
     .run = string_ends_with,
     .cost = CEL_COST_PREFIX},
    {.name = "charAt",
     .signature = "string.(int) string",
     .run = string_char_at,
     .cost = CEL_COST_ONE},
    {.name = "indexOf",
     .signature = "string.(string) int",
     .run = string_index,
     .cost = CEL_COST_TRAVERSE},
    {.name = "indexOf",
     .signature = "string.(string, int) int",
     .run = string_index,
     .cost = CEL_COST_TRAVERSE},
    {.name = "lastIndexOf",
     .signature = "string.(string) int",
     .run = string_last_index,
     .cost = CEL_COST_TRAVERSE},
    {.name = "lastIndexOf",
     .signature = "string.(string, int) int",
     .run = string_last_index,
     .cost = CEL_COST_TRAVERSE},
    {.name = "lowerAscii",
     .signature = "string.() string",
     .run = string_lower,
     .cost = CEL_COST_TEXT},
    {.name = "upperAscii",
     .signature = "string.() string",
     .run = string_upper,
     .cost = CEL_COST_TEXT},
    {.name = "replace",
     .signature = "string.(string, string) string",
     .run = string_replace,
     .cost = CEL_COST_REPLACE},
    {.name = "replace",
     .signature = "string.(string, string, int) string",
     .run = string_replace,
     .cost = CEL_COST_REPLACE},
    {.name = "split",
     .signature = "string.(string) list(string)",
     .run = string_split,
     .cost = CEL_COST_SPLIT},
    {.name = "split",
     .signature = "string.(string, int) list(string)",
     .run = string_split,
     .cost = CEL_COST_SPLIT},
    {.name = "substring",
     .signature = "string.(int) string",
     .run = string_substring,
     .cost = CEL_COST_TEXT},
    {.name = "substring",
     .signature = "string.(int, int) string",
     .run = string_substring,
     .cost = CEL_COST_TEXT},
    {.name = "trim", .signature = "string.() string", .run = string_trim, .cost = CEL_COST_TEXT},
    {.name = "join",
     .signature = "list(string).() string",
     .run = list_join,
     .cost = CEL_COST_JOIN},
    {.name = "join",
     .signature = "list(string).(string) string",
     .run = list_join,
     .cost = CEL_COST_JOIN},
    {.name = "strings.quote",
     .signature = "(string) string",
     .run = string_quote,
     .cost = CEL_COST_QUOTE,
     .since = 29},
    {.name = "jsonpatch.escapeKey",
     .signature = "(string) string",
     .run = string_escape_key,
     .cost = CEL_COST_TEXT,
     .since = CEL_SINCE_CHANGES},
    {0},
};
