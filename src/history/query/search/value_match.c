#include "history/query/search/value_match.h"

#include "proto/codec/json.h"

#include <inttypes.h>
#include <stdio.h>

/* A search text shorter than this would match arbitrary bytes by chance, so it is looked for only in base64 that starts
 * at the beginning of a word. */
enum { ANYWHERE_MIN = 6 };

static void put_lowered(struct str text, struct buf *out)
{
    buf_clear(out);
    char *to = buf_reserve(out, text.n);
    for (size_t i = 0; i < text.n; i++)
        to[i] = (char)(text.p[i] >= 'A' && text.p[i] <= 'Z' ? text.p[i] + ('a' - 'A') : text.p[i]);
    out->len = text.n;
}

/* Returns the value of a digit in the standard or the URL-safe base64 alphabet, or -1 for any other character. */
static int base64_digit(char c)
{
    if (c >= 'A' && c <= 'Z') return c - 'A';
    if (c >= 'a' && c <= 'z') return c - 'a' + 26;
    if (c >= '0' && c <= '9') return c - '0' + 52;
    return c == '+' || c == '-' ? 62 : c == '/' || c == '_' ? 63 : -1;
}

struct value_matcher value_matcher_new(struct str sought)
{
    struct value_matcher m = {0};
    put_lowered(sought, &m.sought);
    for (int c = 0; c < 256; c++) {
        m.digits[c] = (int8_t)base64_digit((char)c);
        m.is_plausible[c] = m.digits[c] >= 0 || c == '\n' || c == '\r' || c == ' ';
    }
    for (size_t i = 0; i < sought.n; i++) m.is_plausible[(uint8_t)sought.p[i]] = true;
    return m;
}

void value_matcher_free(struct value_matcher *m)
{
    buf_free(&m->sought);
    buf_free(&m->lowered);
    for (int i = 0; i < BASE64_LAYERS; i++) buf_free(&m->decoded[i]);
}

/* --- in a text --- */

/* Returns the run of base64 digits that starts at `at`. A run continues across line breaks and indentation. */
static struct str run_at(const struct value_matcher *m, struct str text, size_t at, size_t *digits)
{
    size_t end = at;
    bool line_begins = false;
    while (end < text.n && m->digits[(uint8_t)text.p[end]] >= 0) end++;
    for (*digits = end - at; end < text.n; end++) {
        char c = text.p[end];
        bool digit = m->digits[(uint8_t)c] >= 0;
        line_begins = c == '\n' || c == '\r' || (line_begins && c == ' ');
        if (!digit && !line_begins) break;
        *digits += digit;
    }
    return (struct str){text.p + at, end - at};
}

/* Unlike base64_decode, this accepts any fragment: it needs no padding, and can start at any digit. */
static void run_decode(struct str run, unsigned skipped, struct buf *out)
{
    unsigned bits = 0, count = 0;
    buf_clear(out);
    char *to = buf_reserve(out, run.n);
    for (size_t i = 0; i < run.n; i++) {
        int digit = base64_digit(run.p[i]);
        if (digit < 0) continue;
        if (skipped) {
            skipped--;
            continue;
        }
        bits = (bits << 6 | (unsigned)digit) & 0xffff;
        count += 6;
        if (count < 8) continue;
        count -= 8;
        to[out->len++] = (char)(bits >> count);
    }
}

/* Most runs are names and IDs, which decode to noise. A few samples show that these digits cannot yield as many
 * plausible bytes in a row as the text has. */
static bool run_is_noise(const struct value_matcher *m, const char *digits, size_t count)
{
    size_t start = 0, at = m->sought.len;
    while (at > start && at <= count * 3 / 4) {
        const uint8_t *pair = (const uint8_t *)digits + --at * 4 / 3;
        unsigned bits = (unsigned)(m->digits[pair[0]] * 64 + m->digits[pair[1]]);
        if (m->is_plausible[bits >> (4 - at % 3 * 2) & 0xff]) continue;
        start = at + 1;
        at = start + m->sought.len;
    }
    return at > start;
}

static enum value_form find_below(struct value_matcher *m, struct str text, unsigned layer);

/* A run may start with a word or a path that is not part of the base64, which shifts the groups of four digits. So all
 * four alignments are tried. */
static bool in_base64(struct value_matcher *m, struct str text, unsigned layer)
{
    unsigned beginnings = m->sought.len < ANYWHERE_MIN ? 1 : 4;
    for (size_t at = 0, digits; at < text.n;) {
        struct str run = run_at(m, text, at, &digits);
        at += run.n + 1;
        for (unsigned i = 0; i < beginnings && digits * 3 >= m->sought.len * 4; i++) {
            if (run.n == digits && run_is_noise(m, run.p + i, digits - i)) continue;
            run_decode(run, i, &m->decoded[layer]);
            if (find_below(m, buf_str(&m->decoded[layer]), layer + 1)) return true;
        }
    }
    return false;
}

/* memmem takes longer to start than this loop takes to rule out a short text. Setting bit 5 ignores the case. */
static bool in_plain(struct value_matcher *m, struct str text)
{
    const char *sought = m->sought.data;
    size_t last = m->sought.len - 1, at = 0;
    while (at + last < text.n &&
           ((text.p[at] ^ sought[0]) | (text.p[at + last] ^ sought[last]) | 0x20) != 0x20)
        at++;
    if (at + last == text.n) return false;
    put_lowered(text, &m->lowered);
    return memmem(m->lowered.data, text.n, sought, m->sought.len);
}

static enum value_form find_below(struct value_matcher *m, struct str text, unsigned layer)
{
    if (text.n < m->sought.len) return VALUE_ABSENT;
    if (in_plain(m, text)) return VALUE_PLAIN;
    return layer < BASE64_LAYERS && in_base64(m, text, layer) ? VALUE_BASE64 : VALUE_ABSENT;
}

enum value_form value_in_text(struct value_matcher *m, struct str text)
{
    return find_below(m, text, 0);
}

/* --- in a document --- */

enum value_form value_in_scalar(struct value_matcher *m, struct mp v)
{
    char digits[24];
    if (v.type == MP_STR) return value_in_text(m, v.s);
    if (v.type != MP_INT || m->sought.len >= sizeof digits) return VALUE_ABSENT;
    int n = snprintf(digits, sizeof digits, "%" PRId64, v.i);
    return memmem(digits, (size_t)n, m->sought.data, m->sought.len) ? VALUE_PLAIN : VALUE_ABSENT;
}

/* Checks quickly for any match. Few documents have one, so paths are built only in a second pass. */
static bool in_document(struct value_matcher *m, struct mp document)
{
    struct mp_cursor c = {document.raw.p, document.raw.p + document.raw.n};
    for (struct mp v; c.p < c.end && mp_step(&c, &v);)
        if (value_in_scalar(m, v)) return true;
    return false;
}

struct place_walk {
    struct value_matcher *matcher;
    struct buf path, keys;
    value_place_fn *fn;
    void *ctx;
};

static void put_key(struct str key, struct buf *path)
{
    bool plain = key.n > 0;
    for (size_t i = 0; plain && i < key.n; i++)
        plain = base64_digit(key.p[i]) >= 0 && key.p[i] != '/' && key.p[i] != '+';
    if (plain) {
        if (path->len) buf_putc(path, '.');
        buf_append(path, key.p, key.n);
        return;
    }
    buf_putc(path, '[');
    json_write_str(key, path);
    buf_putc(path, ']');
}

static void put_element(struct mp element, uint32_t index, struct buf *path)
{
    struct str name = mp_str(mp_get(element, "name"));
    if (name.n)
        buf_printf(path, "[name=%.*s]", STR_ARGS(name));
    else
        buf_printf(path, "[%u]", index);
}

static bool tell_place(struct place_walk *w, enum value_form form)
{
    if (form) w->fn(w->ctx, &(struct value_place){buf_str(&w->path), buf_str(&w->keys), form});
    return form != VALUE_ABSENT;
}

static void walk_places(struct place_walk *w, struct mp v)
{
    size_t path = w->path.len, keys = w->keys.len;
    uint32_t index = 0;
    tell_place(w, value_in_scalar(w->matcher, v));
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it); index++) {
        if (it.map)
            put_key(it.key, &w->path);
        else
            put_element(it.value, index, &w->path);
        if (!it.map || !tell_place(w, value_in_text(w->matcher, it.key))) {
            if (it.map && keys) buf_putc(&w->keys, '.');
            if (it.map) buf_append(&w->keys, it.key.p, it.key.n);
            walk_places(w, it.value);
        }
        w->path.len = path;
        w->keys.len = keys;
    }
}

void value_places(struct value_matcher *m, struct mp document, const char *root, value_place_fn *fn,
                  void *ctx)
{
    struct place_walk w = {m, BUF_INIT, BUF_INIT, fn, ctx};
    if (document.type == MP_END || !in_document(m, document)) return;
    buf_puts(&w.path, root);
    buf_puts(&w.keys, root);
    walk_places(&w, document);
    buf_free(&w.path);
    buf_free(&w.keys);
}
