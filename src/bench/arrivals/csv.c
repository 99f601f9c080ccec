#include "bench/arrivals/csv.h"

#include "base/mem.h"
#include "base/text_file.h"

static bool csv_at(const struct csv *c, char wanted)
{
    return c->rest.n && c->rest.p[0] == wanted;
}

/* Consumes one byte, or both bytes of a CRLF. */
static void csv_advance(struct csv *c)
{
    size_t n = str_starts(c->rest, "\r\n") ? 2 : 1;
    c->lines_read += csv_at(c, '\n') || csv_at(c, '\r');
    c->rest = (struct str){c->rest.p + n, c->rest.n - n};
}

static struct str csv_read_plain(struct csv *c)
{
    struct str text = {c->rest.p, 0};
    while (text.n < c->rest.n && text.p[text.n] != c->delimiter && text.p[text.n] != '\n' &&
           text.p[text.n] != '\r')
        text.n++;
    c->rest = (struct str){c->rest.p + text.n, c->rest.n - text.n};
    return text_trim(text);
}

static int csv_read_field(struct csv *c, struct str *out, struct error *err)
{
    while (csv_at(c, ' ')) csv_advance(c);
    if (!csv_at(c, '"')) {
        *out = csv_read_plain(c);
        return 0;
    }
    csv_advance(c);
    const char *start = c->rest.p;
    while (c->rest.n && (!csv_at(c, '"') || str_starts(c->rest, "\"\""))) {
        if (csv_at(c, '"')) csv_advance(c);
        csv_advance(c);
    }
    bool closed = c->rest.n > 0;
    *out = text_trim((struct str){start, (size_t)(c->rest.p - start)});
    if (closed) csv_advance(c);
    if (closed && !csv_read_plain(c).n) return 0;
    return error_set(
        err, E_INVALID, "line %zu, column %zu: %s; write a quote within a field as \"\"", c->line,
        c->count + 1,
        closed ? "text follows the closing quote" : "the opening quote is never closed");
}

int csv_next(struct csv *c, struct error *err)
{
    while (c->rest.n) {
        bool more = true, empty = true;
        c->line = c->lines_read + 1;
        for (c->count = 0; more; c->count++) {
            mem_grow(c->fields, c->count, c->cap, 16);
            int rc = csv_read_field(c, &c->fields[c->count], err);
            if (rc) return rc;
            empty &= !c->fields[c->count].n;
            more = csv_at(c, c->delimiter);
            if (c->rest.n) csv_advance(c);
        }
        if (!empty) return 0;
    }
    return E_NOTFOUND;
}

void csv_free(struct csv *c)
{
    mem_free(c->fields);
    *c = (struct csv){0};
}
