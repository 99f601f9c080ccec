/* Validates the x-kubernetes-validations rules in a CRD schema, except for their CEL expressions, which kube/cel/rules
 * compiles. */
#include "base/mem.h"
#include "kube/validation/rules/rules_crd_schema.h"

static bool is_blank(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (!strchr(" \t\r\n\v\f", s.p[i])) return false;
    return true;
}

static struct str trimmed(struct str s)
{
    while (s.n && is_blank((struct str){s.p, 1})) s = (struct str){s.p + 1, s.n - 1};
    while (s.n && is_blank((struct str){s.p + s.n - 1, 1})) s.n--;
    return s;
}

static bool has_newline(struct str s)
{
    return s.n && (memchr(s.p, '\n', s.n) || memchr(s.p, '\r', s.n));
}

static void check_message(struct checker *c, struct mp rule)
{
    struct mp text = mp_get(rule, "message"), computed = mp_get(rule, "messageExpression");
    struct str message = trimmed(mp_str(text));
    if (mp_str(text).n && !message.n)
        check_invalid(c, "message", text, "must be non-empty if specified");
    else if (has_newline(message))
        check_invalid(c, "message", text, "must not contain line breaks");
    else if (!message.n && has_newline(trimmed(mp_str(mp_get(rule, "rule")))))
        check_required(c, "message", "message must be specified if rule contains line breaks");
    if (mp_str(computed).n && is_blank(computed.s))
        check_required(c, "messageExpression", "messageExpression must be non-empty if specified");
}

static void check_reason(struct checker *c, struct mp reason)
{
    static const char *const reasons[] = {"FieldValueDuplicate", "FieldValueForbidden",
                                          "FieldValueInvalid", "FieldValueRequired", NULL};
    if (reason.type == MP_STR && !check_among(reason.s, reasons))
        check_unsupported(c, "reason", reason.s, reasons);
}

static void check_field_path(struct checker *c, struct mp path)
{
    struct str s = mp_str(path);
    if (!s.n) return;
    if (is_blank(s))
        check_invalid(c, "fieldPath", path, "must be non-empty if specified");
    else if (has_newline(s))
        check_invalid(c, "fieldPath", path, "must not contain line breaks");
    else if (s.p[0] != '.' && s.p[0] != '[')
        check_invalid(c, "fieldPath", path, "must be a valid path");
}

void crd_schema_check_expressions(struct checker *c, struct mp schema)
{
    unsigned i = 0;
    size_t mark = path_field(&c->path, STR("x-kubernetes-validations"));
    struct mp rules = mp_get(schema, "x-kubernetes-validations");
    for (struct mp_iter it = mp_items(rules); mp_iter_next(&it); i++) {
        size_t inner = path_index(&c->path, i);
        if (is_blank(mp_str(mp_get(it.value, "rule"))))
            check_required(c, "rule", "rule is not specified");
        else
            check_message(c, it.value);
        check_reason(c, mp_get(it.value, "reason"));
        check_field_path(c, mp_get(it.value, "fieldPath"));
        path_cut(&c->path, inner);
    }
    path_cut(&c->path, mark);
}
