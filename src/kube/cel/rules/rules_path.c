/* Parses the fieldPath of a validation rule, such as ".a.b['x.y']". */
#include "kube/cel/rules/rules.h"
#include "kube/cel/utf8.h"
#include "proto/schema/field_path.h"

static int cut_off(struct error *err)
{
    return error_set(err, E_INVALID, "unexpected end of JSON path");
}

/* Parses a name of the form ['name'], in which a backslash escapes quotes and backslashes. */
static int read_quoted(struct str *rest, struct buf *name, struct error *err)
{
    size_t i = 2;
    if (rest->n < 2) return cut_off(err);
    if (rest->p[1] != '\'')
        return error_set(err, E_INVALID, "expected single quoted string but got %.*s",
                         (int)utf8_width(rest->p[1]), rest->p + 1);
    for (; i < rest->n && rest->p[i] != '\''; i++) {
        if (rest->p[i] == '\\' && i + 1 < rest->n) i++;
        buf_putc(name, rest->p[i]);
    }
    if (i + 1 >= rest->n) return cut_off(err);
    if (rest->p[i + 1] != ']') return error_set(err, E_INVALID, "expected ] after a quoted string");
    *rest = (struct str){rest->p + i + 2, rest->n - i - 2};
    return 0;
}

static int read_name(struct str *rest, struct buf *name, struct error *err)
{
    size_t i = 1;
    if (rest->n == 1) return cut_off(err);
    while (i < rest->n && rest->p[i] != '.' && rest->p[i] != '[') i++;
    buf_append(name, rest->p + 1, i - 1);
    *rest = (struct str){rest->p + i, rest->n - i};
    return 0;
}

int cel_rules_field_path(const struct structural *s, struct str path, struct buf *out,
                         struct error *err)
{
    for (int rc; path.n;) {
        struct buf text buf_auto = BUF_INIT;
        if (path.p[0] != '.' && path.p[0] != '[')
            return error_set(err, E_INVALID, "expected [ or . but got: %.*s",
                             (int)utf8_width(path.p[0]), path.p);
        rc = path.p[0] == '[' ? read_quoted(&path, &text, err) : read_name(&path, &text, err);
        if (rc) return rc;
        struct str name = {text.data, text.len};
        const struct structural_property *p = structural_property(s, name);
        if (!p && (!s->additional || !name.n))
            return error_set(err, E_INVALID, "does not refer to a valid field");
        if (p) {
            path_field(out, name);
        } else {
            path_key(out, name);
        }
        s = p ? p->schema : s->additional;
    }
    return 0;
}
