#include "api/auth/credentials/token_line.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <strings.h>

enum { FIELD_UID = 2 };

/* Splits the next field off `rest`. A separator between quotes is ordinary text, but a quote opens only at the start of
 * a field. */
static bool next_field(struct str *rest, char separator, struct str *field)
{
    bool quoted = false, begins = true;
    size_t n = 0;
    if (!rest->p) return false;
    for (; n < rest->n && (quoted || rest->p[n] != separator); n++) {
        if (quoted && str_starts((struct str){rest->p + n, rest->n - n}, "\"\""))
            n++; /* A doubled quote is text. */
        else if (rest->p[n] == '"' && (quoted || begins))
            quoted = !quoted;
        if (rest->p[n] != ' ') begins = false;
    }
    *field = (struct str){rest->p, n};
    *rest = n < rest->n ? (struct str){rest->p + n + 1, rest->n - n - 1} : (struct str){0};
    return true;
}

/* The first comma, semicolon or tab of the line separates its fields. */
static char find_separator(struct str line)
{
    for (size_t i = 0; i < line.n; i++)
        if (strchr(",;\t", line.p[i]) && line.p[i]) return line.p[i];
    return ',';
}

/* Appends the field without its enclosing quotes. A doubled quote inside them stands for one quote. */
static void put_field(struct str field, struct buf *out)
{
    buf_auto struct buf plain = BUF_INIT;
    field = text_trim(field);
    bool quoted = field.n && field.p[0] == '"';
    for (size_t i = quoted; i < field.n; i++) {
        if (quoted && field.p[i] == '"' && !(++i < field.n && field.p[i] == '"')) break;
        buf_putc(&plain, field.p[i]);
    }
    struct str text = text_trim(buf_str(&plain));
    buf_append(out, text.n ? text.p : "", text.n);
}

static void trim_groups(struct buf *groups)
{
    buf_auto struct buf before = BUF_INIT;
    buf_append(&before, groups->data, groups->len);
    struct str rest = {before.data, before.len}, group;
    buf_clear(groups);
    buf_puts(groups, "");
    while (str_split(&rest, ',', &group)) {
        group = text_trim(group);
        if (group.n) buf_printf(groups, "%s%.*s", groups->len ? "," : "", STR_ARGS(group));
    }
}

/* Detects a header row, because tables written for people often start with the column names. */
static int check_header(const struct token_line *l, unsigned number, bool *is_header,
                        struct error *err)
{
    int token = -1, user = -1;
    for (int i = 0; i < TOKEN_FIELDS; i++) {
        const char *name = l->fields[i].data;
        if (strcasecmp(name, "token") == 0) token = i;
        if (strcasecmp(name, "user") == 0 || strcasecmp(name, "username") == 0 ||
            strcasecmp(name, "name") == 0)
            user = i;
    }
    *is_header = token == 0 && user == 1;
    if (token < 0 || user < 0 || *is_header) return 0;
    return error_set(err, E_INVALID, "line %u: the columns must be token, user, uid, groups",
                     number);
}

/* Appends the line, replacing the curly quotes that word processors insert with plain ones. */
static void put_plain(struct str line, struct buf *out)
{
    static const char *const marks[] = {"\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x9e"};
    while (line.n) {
        bool is_mark = false;
        for (size_t i = 0; i < COUNT_OF(marks); i++) is_mark |= str_starts(line, marks[i]);
        buf_putc(out, is_mark ? '"' : *line.p);
        size_t n = is_mark ? strlen(marks[0]) : 1;
        line = (struct str){line.p + n, line.n - n};
    }
}

static void read_fields(struct str line, char separator, struct token_line *out)
{
    struct str field;
    for (unsigned i = 0; next_field(&line, separator, &field); i++) {
        if (i < TOKEN_FIELDS)
            put_field(field, &out->fields[i]);
        else
            out->says_more |= text_trim(field).n > 0;
    }
    for (unsigned i = 0; i < TOKEN_FIELDS; i++) buf_puts(&out->fields[i], "");
    trim_groups(&out->fields[TOKEN_FIELDS - 1]);
}

/* A comma in a field before the groups can only be a separator. In that case, the semicolon or tab that was taken for
 * the separator is really part of the token. */
static bool has_commas(const struct token_line *l)
{
    for (unsigned i = 0; i + 1 < TOKEN_FIELDS; i++)
        if (strchr(l->fields[i].data, ',')) return true;
    return false;
}

static bool is_empty(const struct token_line *l)
{
    size_t length = l->says_more;
    for (unsigned i = 0; i < TOKEN_FIELDS; i++) length += l->fields[i].len;
    return !length;
}

/* Checks the text of the token, user and groups. The uid is not checked, because it has no effect on access. */
static int check_text(const struct token_line *l, unsigned number, struct error *err)
{
    int rc = 0;
    for (unsigned i = 0; i < TOKEN_FIELDS && !rc; i++)
        if (i != FIELD_UID) rc = text_line_check(buf_str(&l->fields[i]), number, err);
    return rc;
}

int token_line_read(struct str line, unsigned number, struct token_line *out, bool *names,
                    struct error *err)
{
    bool is_header = false;
    buf_auto struct buf plain = BUF_INIT;
    *out = (struct token_line){0};
    *names = false;
    line = text_trim(line);
    if (!line.n || line.p[0] == '#' || str_starts(line, "sep=")) return 0;
    put_plain(line, &plain);
    line = buf_str(&plain);
    char separator = find_separator(line);
    read_fields(line, separator, out);
    if (separator != ',' && has_commas(out)) {
        token_line_free(out);
        *out = (struct token_line){0};
        read_fields(line, ',', out);
    }
    int rc = check_text(out, number, err);
    if (!rc) rc = check_header(out, number, &is_header, err);
    if (rc || is_header || is_empty(out)) return rc;
    *names = out->fields[0].len && out->fields[1].len;
    return *names ? 0 : error_set(err, E_INVALID, "line %u: a token and a user are needed", number);
}

void token_line_free(struct token_line *l)
{
    for (unsigned i = 0; i < TOKEN_FIELDS; i++) buf_free(&l->fields[i]);
}
