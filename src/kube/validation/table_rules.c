/* Applies one row of rules.tsv to an object. */
#include "kube/validation/checker.h"

#include "base/mem.h"
#include "proto/scalar/quantity.h"

#include <assert.h>
#include <stdio.h>

/* Returns the name under which errors report the rule's field. */
static const char *cause_name(const struct type_rule *r)
{
    return r->field->cause_name ? r->field->cause_name : r->field->name;
}

static void validate_unique(struct checker *c, const char *sub, struct mp list, const char *key,
                            bool strict, bool names_key)
{
    struct map seen = {0};
    unsigned i = 0;
    if (list.count < 2) return;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct str text = mp_str(mp_get(it.value, key));
        if (!text.n && !strict) continue;
        if (!map_put(&seen, text.n ? text.p : "", text.n, &seen)) continue;
        mem_auto char *at =
            mem_printf("%s[%u]%s%s", sub, i, names_key ? "." : "", names_key ? key : "");
        check_duplicate(c, at, text);
    }
    map_free(&seen);
}

void check_unique(struct checker *c, const char *sub, struct mp list, const char *key)
{
    validate_unique(c, sub, list, key, false, true);
}

void check_unique_items(struct checker *c, const char *sub, struct mp list, const char *key)
{
    validate_unique(c, sub, list, key, false, false);
}

static void validate_range(struct checker *c, const struct type_rule *r, struct mp v)
{
    char why[96];
    bool absent = v.type == MP_END;
    if (absent && !(r->field->required && r->low > 0)) return;
    int64_t n = absent ? 0 : mp_i64(v, 0);
    if (v.type != MP_UINT && n >= r->low && n <= r->high) return;
    if (r->zero_is_unset && n == 0) return;
    const char *bar = r->message ? strchr(r->message, '|') : NULL;
    if (bar && n < r->low)
        snprintf(why, sizeof why, "%.*s", (int)(bar - r->message), r->message);
    else if (r->message)
        snprintf(why, sizeof why, "%s", bar ? bar + 1 : r->message);
    else if (r->low == 1 && r->high == 100)
        snprintf(why, sizeof why, "must be in the range 1-100");
    else if (r->low == 0 && r->high == 0777)
        snprintf(why, sizeof why, "must be a number between 0 and 0777 (octal), both inclusive");
    else if (r->high != INT64_MAX)
        snprintf(why, sizeof why, "must be between %lld and %lld, inclusive", (long long)r->low,
                 (long long)r->high);
    else if (r->low == 1)
        snprintf(why, sizeof why, "must be greater than 0");
    else
        snprintf(why, sizeof why, "must be greater than or equal to %lld", (long long)r->low);
    check_add(c, "FieldValueInvalid", r->field->name, "Invalid value: %lld: %s", (long long)n, why);
}

static void validate_text(struct checker *c, const struct type_rule *r, const char *sub,
                          struct mp v)
{
    const char *wrong = r->rule == RULE_NAME ? r->name(mp_str(v)) : NULL;
    if (wrong) check_invalid(c, sub, v, wrong);
    if (r->rule == RULE_ENUM && !check_among(mp_str(v), r->choices))
        check_unsupported(c, sub, mp_str(v), r->choices);
}

/* Applies RULE_NAME or RULE_ENUM to a string, or to each item of a list. */
static void validate_texts(struct checker *c, const struct type_rule *r, struct mp v)
{
    if (r->field->shape != SHAPE_LIST) {
        if (r->strict ? v.type != MP_END || !r->field->proto_presence : !check_empty(v))
            validate_text(c, r, r->field->name, v);
        return;
    }
    if (r->field->cause_name) {
        mp_each(it, v) validate_text(c, r, cause_name(r), it.value);
        return;
    }
    size_t mark = path_field(&c->path, str_of(r->field->name));
    unsigned i = 0;
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it); i++) {
        size_t inner = path_index(&c->path, i);
        validate_text(c, r, "", it.value);
        path_cut(&c->path, inner);
    }
    path_cut(&c->path, mark);
}

/* Applies RULE_WILDCARD_ALONE, under which a list that contains "*" must have no other items. */
static void validate_alone(struct checker *c, const struct type_rule *r, struct mp v)
{
    bool star = false;
    mp_each(it, v) star |= mp_is(it.value, "*");
    if (!star || v.count < 2) return;
    mem_auto char *why = mem_printf("if '*' is present, must not specify other %s", r->key);
    check_invalid(c, r->field->name, v, why);
}

static void validate_filled(struct checker *c, const struct type_rule *r, struct mp v)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it); i++) {
        if (!check_empty(it.value)) continue;
        mem_auto char *sub = mem_printf("%s[%u]", r->field->name, i);
        check_required(c, sub, NULL);
    }
}

void check_set(struct checker *c, const char *field, struct mp v)
{
    struct map seen = {0};
    unsigned i = 0;
    if (v.count < 2) return;
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it); i++) {
        if (!map_put(&seen, it.value.raw.p, it.value.raw.n, &seen)) continue;
        mem_auto char *sub = mem_printf("%s[%u]", field, i);
        check_add(c, "FieldValueDuplicate", sub, "Duplicate value: %s",
                  check_format_value(c, it.value));
    }
    map_free(&seen);
}

static void validate_amounts(struct checker *c, const struct type_rule *r, struct mp v)
{
    mp_each(it, v) {
        int64_t milli = 0;
        const char *wrong_key = r->strict ? name_check_qualified(it.key) : NULL, *wrong = NULL;
        if (!quantity_milli(mp_str(it.value), &milli))
            wrong = "must be a quantity";
        else if (milli < 0)
            wrong = "must be greater than or equal to 0";
        if (!wrong_key && !wrong) continue;
        mem_auto char *at = mem_printf("%s[%.*s]", cause_name(r), STR_ARGS(it.key));
        if (wrong_key) check_invalid_str(c, at, it.key, wrong_key);
        if (wrong) check_invalid(c, at, it.value, wrong);
    }
}

static void validate_port(struct checker *c, const struct type_rule *r, struct mp v)
{
    const char *wrong = NULL;
    int64_t n = mp_i64(v, 0);
    if (v.type == MP_STR)
        wrong = name_check_port_name(v.s);
    else if ((v.type != MP_END || r->field->required) && (n < 1 || n > 65535))
        wrong = "must be between 1 and 65535, inclusive";
    if (wrong && v.type == MP_END)
        check_add(c, "FieldValueInvalid", r->field->name, "Invalid value: 0: %s", wrong);
    else if (wrong)
        check_invalid(c, r->field->name, v, wrong);
}

/* Applies RULE_UNSUPPORTED, which forbids a field that the nodes do not support. An empty value and the values in the
 * rule's `choices` are allowed, because they do not request the unsupported feature. */
static void validate_usual(struct checker *c, const struct type_rule *r, struct mp v)
{
    struct str text = v.type == MP_BOOL ? str_of(v.b ? "true" : "false") : mp_str(v);
    if (!check_empty(v) && !check_among(text, r->choices))
        check_forbidden(c, r->field->name, r->message);
}

static void validate_immutable(struct checker *c, const struct type_rule *r,
                               const struct check_scope *at)
{
    if (at->old.type == MP_END) return;
    struct mp before = mp_get(at->old, r->field->name);
    if (before.type == MP_END && at->value.type == MP_END) return;
    if (mp_same(before, at->value)) return;
    if (r->message)
        check_forbidden(c, r->field->name, r->message);
    else
        check_invalid(c, cause_name(r), at->value, "field is immutable");
}

void check_rule(struct checker *c, const struct type_rule *r, struct check_scope *at)
{
    assert(r->field || r->rule == RULE_CHECK); /* schemagen.py guarantees this. */
    switch (r->rule) {
    case RULE_REQUIRED:
        if (check_empty(at->value)) check_required(c, r->key, r->message);
        break;
    case RULE_RANGE:
        validate_range(c, r, at->value);
        break;
    case RULE_ENUM:
    case RULE_NAME:
        validate_texts(c, r, at->value);
        break;
    case RULE_UNIQUE:
        validate_unique(c, r->field->name, at->value, r->key, r->strict, true);
        break;
    case RULE_IMMUTABLE:
        validate_immutable(c, r, at);
        break;
    case RULE_LABELS:
        check_labels(c, r->field->name, at->value);
        break;
    case RULE_QUANTITIES:
        validate_amounts(c, r, at->value);
        break;
    case RULE_PORT:
        validate_port(c, r, at->value);
        break;
    case RULE_CHECK:
        r->check(c, at);
        break;
    case RULE_WILDCARD_ALONE:
        validate_alone(c, r, at->value);
        break;
    case RULE_NO_EMPTY_ITEMS:
        validate_filled(c, r, at->value);
        break;
    case RULE_MAX_ITEMS:
        check_max_items(c, r->field->name, at->value, (unsigned)r->high);
        break;
    case RULE_MAX_LENGTH:
        check_max_length(c, r->field->name, mp_str(at->value).n, (size_t)r->high);
        break;
    case RULE_SET:
        check_set(c, r->field->name, at->value);
        break;
    case RULE_UNSUPPORTED:
        validate_usual(c, r, at->value);
        break;
    }
}
