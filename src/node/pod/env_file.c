#include "node/pod/env_file.h"

struct env_reader {
    struct str rest, line;
    unsigned number;
};

static bool env_next_line(struct env_reader *r)
{
    if (!r->rest.n || !str_split(&r->rest, '\n', &r->line)) return false;
    if (str_ends(r->line, "\r")) r->line.n--;
    r->number++;
    return true;
}

static struct str without_indent(struct str text)
{
    while (text.n && (text.p[0] == ' ' || text.p[0] == '\t')) text.p++, text.n--;
    return text;
}

static bool is_line_end(struct str text)
{
    struct str rest = without_indent(text);
    return !rest.n || rest.p[0] == '#';
}

/* Reads the assignment that starts in the current line, and leaves the rest of its last line. Returns what is wrong
 * with it, or NULL. As in a shell, a blank after '=' ends the assignment. */
static const char *env_assignment(struct env_reader *r, struct str *name, struct buf *value)
{
    str_split(&r->line, '=', name);
    if (!r->line.p) return "it has no '='";
    if (!name->n) return "it has no name";
    if (str_ends(*name, " ") || str_ends(*name, "\t")) return "there is a blank before '='";
    if (without_indent(r->line).n < r->line.n) return NULL;
    if (!str_starts(r->line, "'")) return "no single quote follows '='";
    r->line.p++, r->line.n--;
    for (;;) {
        struct str part = {0};
        str_split(&r->line, '\'', &part);
        if (part.n) buf_append(value, part.p, part.n);
        if (r->line.p) return is_line_end(r->line) ? NULL : "text follows the closing quote";
        if (!env_next_line(r)) return "its quote is not closed";
        buf_putc(value, '\n');
    }
}

int env_file_find(struct str text, struct str key, struct buf *value, struct error *err)
{
    for (struct env_reader r = {.rest = text}; env_next_line(&r);) {
        struct str name = {0};
        unsigned number = r.number;
        r.line = without_indent(r.line);
        if (!r.line.n || r.line.p[0] == '#') continue;
        buf_clear(value);
        const char *wrong = env_assignment(&r, &name, value);
        if (wrong)
            return error_set(err, E_INVALID, "line %u is invalid: %s; write NAME='value'", number,
                             wrong);
        if (!str_eq(name, key)) continue;
        if (is_line_end(r.line)) return 0;
        return error_set(err, E_NOTFOUND, "line %u assigns no value: remove the blank after '='",
                         number);
    }
    return error_set(err, E_NOTFOUND, "environment variable key \"%.*s\" not found", STR_ARGS(key));
}
