/* Implements the CEL format() function, as in "%d of %s".format([1, x]), with the same output as Kubernetes. */
#include "kube/cel/container.h"
#include "kube/cel/function.h"
#include "kube/cel/text.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { PRECISION = 6, PRECISION_MAX = 100, NUMBER = 512, DEPTH_MAX = 50 };

/* The output of one format() call. A value can contain another value many times, so the length limit is checked while
 * printing. */
struct printer {
    struct cel_run *run;
    struct buf out;
};

static void print_value(struct printer *p, struct cel_value v, unsigned depth);

/* Prints a string with quotes and escapes, as it appears inside a list or map. */
static void print_quoted(struct printer *p, struct str s)
{
    static const char special[] = "\a\b\f\n\r\t\v\\\"", letters[] = "abfnrtv\\\"";
    buf_putc(&p->out, '"');
    for (size_t i = 0; i < s.n; i++) {
        const char *c = memchr(special, s.p[i], sizeof special - 1);
        if (c) buf_putc(&p->out, '\\');
        buf_putc(&p->out, c ? letters[c - special] : s.p[i]);
    }
    buf_putc(&p->out, '"');
}

static void print_item(struct printer *p, struct cel_value v, unsigned depth)
{
    switch (v.kind) {
    case CEL_BYTES:
        buf_putc(&p->out, 'b');
        print_quoted(p, v.s);
        return;
    case CEL_STRING:
        print_quoted(p, v.s);
        return;
    case CEL_DOUBLE:
        if (isfinite(v.d))
            buf_printf(&p->out, "%.6f", v.d);
        else
            buf_puts(&p->out, isnan(v.d) ? "\"NaN\"" : v.d > 0 ? "\"+Inf\"" : "\"-Inf\"");
        return;
    case CEL_TIMESTAMP:
    case CEL_DURATION:
        buf_puts(&p->out, v.kind == CEL_TIMESTAMP ? "timestamp(\"" : "duration(\"");
        (void)cel_text_of(v, &p->out);
        buf_puts(&p->out, "\")");
        return;
    default:
        print_value(p, v, depth + 1);
    }
}

/* One printed entry of a map. Entries are sorted by their printed keys. */
struct entry {
    size_t start, key_end, end; /* Byte offsets in the printed text. */
};

static int by_key(const void *a, const void *b, void *text)
{
    const struct entry *x = a, *y = b;
    const char *t = ((const struct str *)text)->p;
    return str_cmp((struct str){t + x->start, x->key_end - x->start},
                   (struct str){t + y->start, y->key_end - y->start});
}

static void print_map(struct printer *p, struct cel_value map, unsigned depth)
{
    struct entry *entries = cel_new(p->run, struct entry, map.count);
    size_t start = p->out.len, count = 0;
    if (!entries) return;
    for (struct cel_iter it = cel_items(map); cel_next(p->run, &it); count++) {
        entries[count].start = p->out.len - start;
        print_item(p, it.key, depth);
        entries[count].key_end = p->out.len - start;
        buf_putc(&p->out, ':');
        print_item(p, it.value, depth);
        entries[count].end = p->out.len - start;
    }
    struct cel_value text =
        cel_copy_text(p->run, (struct str){p->out.data + start, p->out.len - start});
    if (p->run->stopped) return;
    qsort_r(entries, count, sizeof *entries, by_key, &text.s);
    p->out.len = start;
    buf_putc(&p->out, '{');
    for (size_t i = 0; i < count; i++) {
        if (i) buf_puts(&p->out, ", ");
        buf_append(&p->out, text.s.p + entries[i].start, entries[i].end - entries[i].start);
    }
    buf_putc(&p->out, '}');
}

static void print_value(struct printer *p, struct cel_value v, unsigned depth)
{
    if (depth > DEPTH_MAX || p->out.len > CEL_MEMORY_MAX / 4) {
        cel_stop(p->run, "operation cancelled: formatted text is too long");
        return;
    }
    if (v.kind == CEL_NULL) {
        buf_puts(&p->out, "null");
    } else if (v.kind == CEL_TYPE) {
        buf_puts(&p->out, cel_kind_name(v.type->kind));
    } else if (cel_is_mapping(v)) {
        print_map(p, v, depth);
    } else if (v.kind == CEL_LIST) {
        buf_putc(&p->out, '[');
        for (struct cel_iter it = cel_items(v);
             cel_next(p->run, &it) && cel_charge_work(p->run, 1);) {
            if (it.i > 1) buf_puts(&p->out, ", ");
            print_item(p, it.value, depth);
        }
        buf_putc(&p->out, ']');
    } else {
        (void)cel_text_of(v, &p->out);
    }
}

/* Prints a fixed-point number with commas as thousands separators, as in the US locale. */
static void print_fixed(struct printer *p, double d, int precision)
{
    char digits[NUMBER];
    int n = snprintf(digits, sizeof digits, "%.*f", precision, fabs(d));
    size_t whole = strcspn(digits, ".");
    (void)n;
    if (signbit(d)) buf_putc(&p->out, '-');
    for (size_t i = 0; i < whole; i++) {
        if (i && (whole - i) % 3 == 0) buf_putc(&p->out, ',');
        buf_putc(&p->out, digits[i]);
    }
    buf_puts(&p->out, digits + whole);
}

/* Prints a number in scientific notation, such as 3.14×10⁰⁰. */
static void print_scientific(struct printer *p, double d, int precision)
{
    static const char *const raised[] = {"⁰", "¹", "²", "³", "⁴", "⁵", "⁶", "⁷", "⁸", "⁹"};
    char digits[NUMBER];
    (void)snprintf(digits, sizeof digits, "%.*e", precision, d);
    char *e = strchr(digits, 'e');
    *e = '\0';
    buf_printf(&p->out, "%s×10%s", digits, e[1] == '-' ? "⁻" : "");
    for (e += 2; *e; e++) buf_puts(&p->out, raised[*e - '0']);
}

/* Prints an integer in base 2^bits. */
static void print_base(struct printer *p, struct cel_value v, unsigned bits, const char *digits)
{
    char text[65], *at = text + sizeof text;
    bool minus = v.kind == CEL_INT && v.i < 0;
    uint64_t u = minus ? 0 - v.u : v.u;
    *--at = '\0';
    do {
        *--at = digits[u & ((1u << bits) - 1)];
    } while (u >>= bits);
    buf_printf(&p->out, "%s%s", minus ? "-" : "", at);
}

static bool is_whole(struct cel_value v)
{
    return v.kind == CEL_INT || v.kind == CEL_UINT;
}

/* Prints a value for one formatting clause. Returns NULL, or an error message that names the types the clause
 * accepts. */
static const char *print_clause(struct printer *p, char clause, int precision, struct cel_value v)
{
    const char *digits = clause == 'X' ? "0123456789ABCDEF" : "0123456789abcdef";
    switch (clause) {
    case 's':
        if (v.kind >= CEL_OPTIONAL)
            return "string clause can only be used on strings, bools, bytes, "
                   "ints, doubles, maps, lists, types, durations, and timestamps";
        print_value(p, v, 0);
        return NULL;
    case 'd':
        if (!is_whole(v)) return "decimal clause can only be used on integers";
        (void)cel_text_of(v, &p->out);
        return NULL;
    case 'f':
    case 'e':
        if (v.kind != CEL_DOUBLE)
            return clause == 'f' ? "fixed-point clause can only be used on doubles"
                                 : "scientific clause can only be used on doubles";
        if (!isfinite(v.d)) {
            buf_puts(&p->out, isnan(v.d) ? "NaN" : v.d > 0 ? "∞" : "-∞");
        } else if (clause == 'f') {
            print_fixed(p, v.d, precision);
        } else {
            print_scientific(p, v.d, precision);
        }
        return NULL;
    case 'b':
        if (v.kind == CEL_BOOL) v = cel_int(v.b);
        if (!is_whole(v)) return "only integers and bools can be formatted as binary";
        print_base(p, v, 1, digits);
        return NULL;
    case 'o':
        if (!is_whole(v)) return "octal clause can only be used on integers";
        print_base(p, v, 3, digits);
        return NULL;
    default:
        if (v.kind == CEL_STRING || v.kind == CEL_BYTES) {
            for (size_t i = 0; i < v.s.n; i++)
                buf_printf(&p->out, "%c%c", digits[(unsigned char)v.s.p[i] >> 4],
                           digits[v.s.p[i] & 15]);
            return NULL;
        }
        if (!is_whole(v)) return "only integers, byte buffers, and strings can be formatted as hex";
        print_base(p, v, 4, digits);
        return NULL;
    }
}

/* Parses the precision, such as ".3", before the letter of a clause. Returns the default if there is none, and -1 if it
 * is too large. */
static int read_precision(struct str s, size_t *at)
{
    int precision = 0;
    if (*at >= s.n || s.p[*at] != '.') return PRECISION;
    for (++*at; *at < s.n && s.p[*at] >= '0' && s.p[*at] <= '9'; ++*at)
        if ((precision = precision * 10 + s.p[*at] - '0') > PRECISION_MAX) return -1;
    return precision;
}

static struct cel_value print_all(struct printer *p, struct str format, struct cel_value list)
{
    uint32_t used = 0;
    for (size_t i = 0; i < format.n && !p->run->stopped; i++) {
        if (format.p[i] != '%') {
            buf_putc(&p->out, format.p[i]);
            continue;
        }
        i++;
        if (i < format.n && format.p[i] == '%') {
            buf_putc(&p->out, '%');
            continue;
        }
        int precision = read_precision(format, &i);
        if (precision < 0 || i >= format.n || !strchr("sdfebxXo", format.p[i]) || !format.p[i])
            return cel_fail(p->run,
                            "could not parse formatting clause: unrecognized formatting clause "
                            "\"%.*s\"",
                            i < format.n, format.p + (i < format.n ? i : 0));
        if (used == list.count) return cel_fail(p->run, "index %u out of range", used);
        struct cel_value v = cel_item(p->run, list, used++);
        const char *wrong = print_clause(p, format.p[i], precision, v);
        if (wrong)
            return cel_fail(p->run, "error during formatting: %s, was given %s", wrong,
                            cel_kind_name(v.kind));
    }
    return cel_text_from_buf(p->run, &p->out);
}

static struct cel_value string_format(CEL_CALL)
{
    struct printer p = {.run = run};
    struct cel_value text = print_all(&p, args[0].s, args[1]);
    buf_free(&p.out);
    return text;
}

const struct cel_function_row cel_library_print[] = {
    {.name = "format",
     .signature = "string.(list(dyn)) string",
     .run = string_format,
     .cost = CEL_COST_QUOTE,
     .since = 29},
    {0},
};
