#include "kube/validation/validate.h"

#include "base/map.h"
#include "base/mem.h"
#include "kube/cel/rules/rules.h"
#include "kube/crd/definition.h"
#include "kube/defaults/defaults.h"
#include "kube/validation/checker.h"
#include "kube/validation/ratchet.h"
#include "kube/validation/structural_validate.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <assert.h>
#include <stdio.h>

static void validate_object(struct checker *c, const struct check_scope *outer,
                            const struct type *type, struct mp v, struct mp old);

struct mp check_get(const struct check_scope *at, const char *field)
{
    const struct field *f = type_field(at->type, str_of(field));
    assert(f);
    return at->values[f - at->type->fields];
}

bool check_is_in(const struct check_scope *at, const char *type)
{
    while (at && strcmp(at->type->name, type) != 0) at = at->outer;
    return at != NULL;
}

struct str check_object_name(const struct check_scope *at)
{
    while (at->outer) at = at->outer;
    return mp_str(mp_get(check_get(at, "metadata"), "name"));
}

struct mp check_root_metadata(struct checker *c)
{
    c->has_read_metadata = true;
    return mp_get(c->root, "metadata");
}

static void validate_unique(struct checker *c, const char *sub, struct mp list, const char *key,
                            bool strict)
{
    struct map seen = {0};
    unsigned i = 0;
    if (list.count < 2) return;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct str text = mp_str(mp_get(it.value, key));
        if (!text.n && !strict) continue;
        if (!map_put(&seen, text.n ? text.p : "", text.n, &seen)) continue;
        mem_auto char *at = mem_printf("%s[%u].%s", sub, i, key);
        check_duplicate(c, at, text);
    }
    map_free(&seen);
}

void check_unique(struct checker *c, const char *sub, struct mp list, const char *key)
{
    validate_unique(c, sub, list, key, false);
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
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it);) star |= mp_is(it.value, "*");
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
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it);) {
        int64_t milli = 0;
        const char *wrong_key = r->strict ? name_check_qualified(it.key) : NULL, *wrong = NULL;
        if (!quantity_milli(mp_str(it.value), &milli))
            wrong = "must be a quantity";
        else if (milli < 0)
            wrong = "must be greater than or equal to 0";
        if (!wrong_key && !wrong) continue;
        mem_auto char *at = mem_printf("%s[%.*s]", r->field->name, STR_ARGS(it.key));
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
        check_invalid(c, r->field->name, at->value, "field is immutable");
}

static void validate_rule(struct checker *c, const struct type_rule *r, struct check_scope *at)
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
        validate_unique(c, r->field->name, at->value, r->key, r->strict);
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

static bool validate_applies(const struct checker *c, const struct type *type)
{
    return c->checks == CHECK_SUPPORTED ? type->unsupported_below : type->rules_below;
}

bool validate_supports_everything;

static bool validate_wants(const struct checker *c, const struct type_rule *r)
{
    if (r->newer && c->inherited) return false;
    if (r->of_nodes && validate_supports_everything) return false;
    return c->checks != (r->of_nodes ? CHECK_VALID : CHECK_SUPPORTED);
}

static void validate_field(struct checker *c, const struct check_scope *at, const struct field *f,
                           struct mp v)
{
    const char *name = f->cause_name ? f->cause_name : f->name;
    size_t mark = *name ? path_field(&c->path, str_of(name)) : c->path.len;
    unsigned i = 0;
    if (f->cause_name && f->shape != SHAPE_OBJECT)
        for (struct mp_iter it = mp_items(v); mp_iter_next(&it);)
            validate_object(c, at, f->type, it.value, (struct mp){0});
    else if (f->shape == SHAPE_OBJECT)
        validate_object(c, at, f->type, v, mp_get(at->old, f->name));
    else
        for (struct mp_iter it = mp_items(v); mp_iter_next(&it); i++) {
            size_t inner = it.map ? path_key(&c->path, it.key) : path_index(&c->path, i);
            uint64_t place = ratchet_enter(c->ratchet, it.value);
            validate_object(c, at, f->type, it.value, (struct mp){0});
            ratchet_leave(c->ratchet, place);
            path_cut(&c->path, inner);
        }
    path_cut(&c->path, mark);
}

static void validate_object(struct checker *c, const struct check_scope *outer,
                            const struct type *type, struct mp v, struct mp old)
{
    if (!validate_applies(c, type) || v.type != MP_MAP) return;
    /* The field values are collected in one pass and shared by all rules. */
    struct mp values[SCHEMA_FIELDS_MAX];
    struct check_scope at = {outer, type, v, old, v, values};
    memset(values, 0, type->field_count * sizeof *values);
    for (struct mp_iter it = mp_items(v); mp_iter_next(&it);) {
        const struct field *f = type_field(type, it.key);
        if (f) values[f - type->fields] = it.value;
    }
    for (unsigned i = 0; i < type->rule_count; i++) {
        const struct field *f = type->rules[i].field;
        if (!validate_wants(c, &type->rules[i])) continue;
        at.value = f ? values[f - type->fields] : v;
        validate_rule(c, &type->rules[i], &at);
    }
    for (unsigned i = 0; i < type->field_count; i++) {
        const struct field *f = &type->fields[i];
        if (f->type && values[i].type != MP_END && f != c->known_valid &&
            validate_applies(c, f->type) && (!f->unchecked || c->checks == CHECK_SUPPORTED))
            validate_field(c, &at, f, values[i]);
    }
}

void check_as_type(struct checker *c, const struct check_scope *at, const char *sub,
                   const char *type, struct mp value)
{
    size_t mark = path_field(&c->path, str_of(sub));
    validate_object(c, at, type_by_name(type), value, (struct mp){0});
    path_cut(&c->path, mark);
}

static void validate_by_definition(struct checker *c)
{
    const struct definition_version *v = definition_of(c->kind);
    bool fits = structural_validate_write(v->structural, c->root, c->old_root,
                                          check_writes_status(c), c->causes);
    check_custom_scale(c);
    if (!v->rules || !c->warnings) return;
    if (fits)
        cel_rules_check(v->rules, c->root, c->old_root, c->causes, c->warnings);
    else
        causes_add(c->causes, "FieldValueInvalid", "<nil>",
                   "Invalid value: null: some validation rules were not checked because the object "
                   "was invalid; correct the existing errors to complete validation");
}

static void checker_free(struct checker *c)
{
    buf_free(&c->path);
    buf_free(&c->quoted);
    map_free(&c->labels);
    map_free(&c->old_texts);
}

/* Checks the metadata of any kind, and applies rules.tsv to a built-in kind. The schema of a custom resource is not
 * checked here, because structural_validate has its own handling of existing errors. */
static void validate_built_in_rules(struct checker *c)
{
    check_metadata(c);
    if (!c->kind->custom) validate_object(c, NULL, c->kind->versions[0].type, c->root, c->old_root);
}

/* Counts the errors of the stored object by validating an update that changes nothing. Only the status subresource is
 * passed on, because the rules of other subresources concern the request itself. */
static void validate_stored(const struct checker *update, struct mp stored, struct ratchet *ratchet)
{
    struct causes unused = {0};
    struct checker c = {.kind = update->kind,
                        .subresource = check_writes_status(update) ? "status" : NULL,
                        .beta = update->beta,
                        .causes = &unused,
                        .root = stored,
                        .old_root = stored,
                        .ratchet = ratchet};
    validate_built_in_rules(&c);
    checker_free(&c);
    causes_free(&unused);
}

/* Reports only the errors that the update introduces. It validates the update again instead of filtering the causes,
 * because their number is limited and existing errors could have crowded out a new one. */
static void validate_new_mistakes(struct checker *c)
{
    buf_auto struct buf stored = BUF_INIT;
    /* The stored object gets its defaults again, because a default may have been introduced after it was stored. */
    defaults_apply(c->kind, c->old_root, &stored);
    c->ratchet = ratchet_new(mp_read_buf(&stored), c->root);
    validate_stored(c, mp_read_buf(&stored), c->ratchet);
    ratchet_begin_update(c->ratchet);
    validate_built_in_rules(c);
    ratchet_free(c->ratchet);
    c->ratchet = NULL;
}

static void validate_all(struct checker *c)
{
    size_t earlier = c->causes->count;
    validate_built_in_rules(c);
    if (c->causes->count > earlier && check_is_update(c)) {
        causes_cut(c->causes, earlier);
        if (!earlier) causes_free(c->causes); /* An empty list of causes must not own memory. */
        validate_new_mistakes(c);
    }
    if (c->kind->custom) validate_by_definition(c);
    checker_free(c);
}

static void validate_built_in(const struct kind *kind, struct mp doc, struct mp old,
                              const char *subresource, bool is_legacy, struct causes *causes)
{
    struct checker c = {.kind = kind,
                        .is_legacy = is_legacy,
                        .subresource = subresource,
                        .beta = str_ends(mp_str(mp_get(doc, "apiVersion")), "/v1beta1"),
                        .causes = causes,
                        .root = doc,
                        .old_root = old};
    validate_all(&c);
}

void validate_document(const struct kind *kind, struct mp doc, struct mp old,
                       const char *subresource, struct causes *causes)
{
    validate_built_in(kind, doc, old, subresource, false, causes);
}

void validate_pod_status(struct mp spec, struct str node, struct mp status, struct mp old,
                         struct causes *causes)
{
    const struct type *pod = kind_pod->versions[0].type;
    const struct field *field = type_field(pod, STR("status"));
    struct checker c = {
        .kind = kind_pod, .subresource = "status", .is_report = true, .causes = causes};
    struct mp values[SCHEMA_FIELDS_MAX];
    buf_auto struct buf bound = BUF_INIT;
    /* Only a nomination depends on the pod's node. */
    if (mp_get(status, "nominatedNodeName").type != MP_END) {
        record_write(&bound, FIELD_EDIT(NULL, spec, FIELD_TEXT("nodeName", node)));
        spec = mp_read_buf(&bound);
    }
    memset(values, 0, pod->field_count * sizeof *values);
    values[type_field(pod, STR("spec")) - pod->fields] = spec;
    path_field(&c.path, STR("status"));
    validate_object(&c, &(struct check_scope){.type = pod, .values = values}, field->type, status,
                    old);
    checker_free(&c);
}

void validate_legacy(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes)
{
    validate_built_in(kind, doc, old, subresource, true, causes);
}

void validate_custom(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes, struct causes *warnings)
{
    struct checker c = {.kind = kind,
                        .subresource = subresource,
                        .causes = causes,
                        .warnings = warnings,
                        .root = doc,
                        .old_root = old};
    validate_all(&c);
}

bool validate_new_pod(struct mp doc, bool is_spec_valid, struct causes *causes)
{
    struct checker c = {.kind = kind_pod, .causes = causes, .root = doc, .checks = CHECK_BOTH};
    if (is_spec_valid) c.known_valid = type_field(kind_pod->versions[0].type, STR("spec"));
    validate_all(&c);
    return !c.has_read_metadata;
}

void validate_inherited(const struct kind *kind, struct mp doc, struct causes *causes)
{
    struct checker c = {.kind = kind, .causes = causes, .root = doc, .inherited = true};
    validate_all(&c);
}

void validate_support(const struct kind *kind, struct mp doc, struct causes *causes)
{
    struct checker c = {.kind = kind, .causes = causes, .root = doc, .checks = CHECK_SUPPORTED};
    if (!kind->custom) validate_object(&c, NULL, kind->versions[0].type, doc, (struct mp){0});
    checker_free(&c);
}
