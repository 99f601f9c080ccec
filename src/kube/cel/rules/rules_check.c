/* Checks an object against the CEL validation rules of its CRD, from the root down. */
#include "base/text_file.h"
#include "kube/cel/rules/rules_internal.h"
#include "kube/structural/previous.h"
#include "proto/codec/lookup.h"
#include "proto/schema/field_path.h"

enum { MESSAGE_MAX = 5120 };

/* One value on the path from the root to the value being checked, together with its previous value. */
struct level {
    struct level *above;
    const struct structural *schema; /* check_level sets this. */
    /* The new and the previous value. `old` is MP_END if there is none. */
    struct mp value, old;
    enum { NOT_COMPARED, SAME, CHANGED } state;
};

struct checker {
    struct cel_run *run;
    struct buf path;
    struct causes *errors, *warnings;
    bool ended; /* A limit on cost, work or memory has been reached, so no further rules run. */
};

static void check_level(struct checker *c, const struct cel_rules *r, struct level *at);

static bool is_same(const struct level *at)
{
    if (at->old.type == MP_END) return false;
    return at->above ? previous_is_same(at->schema, at->value, at->old)
                     : previous_has_same_content(at->schema, at->value, at->old);
}

/* Returns whether the update left this value, or any value that encloses it, unchanged. */
static bool is_unchanged(struct level *at)
{
    for (; at; at = at->above) {
        if (at->state == NOT_COMPARED) at->state = is_same(at) ? SAME : CHANGED;
        if (at->state == SAME) return true;
    }
    return false;
}

/* Returns the current path as errors show it. The root has no name and is shown as "<nil>". */
static const char *field_name(const struct checker *c)
{
    return c->path.len ? c->path.data : "<nil>";
}

/* Returns whether the current field is the object's own apiVersion or kind, for which violations are always errors. */
static bool is_identity(const struct checker *c)
{
    return strcmp(path_text(&c->path), "apiVersion") == 0 ||
           strcmp(path_text(&c->path), "kind") == 0;
}

/* Returns the list that a violation is added to. A violation in an unchanged value is only a warning, unless the rule
 * uses oldSelf, the value is the object's apiVersion or kind, or a limit has ended the check. */
static struct causes *causes_for(struct checker *c, const struct cel_rule *r, struct level *at)
{
    bool shielded = !r->uses_old && !c->ended && !is_identity(c) && is_unchanged(at);
    return shielded ? c->warnings : c->errors;
}

static bool is_usable(struct cel_value message)
{
    struct str s = message.s;
    if (message.kind != CEL_STRING || s.n > MESSAGE_MAX) return false;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] == '\n') return false;
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != ' ' && s.p[i] != '\t') return true;
    return false;
}

/* Appends the rule's computed or static message, or "failed rule: ..." if it has neither. */
static void put_message(struct checker *c, const struct cel_rule *r, const struct cel_value *values,
                        struct buf *out)
{
    if (r->message_expression) {
        struct cel_value v = cel_evaluate(c->run, r->message_expression, values, CEL_COST_CALL);
        if (is_usable(v)) {
            struct str text = text_trim(v.s);
            buf_append(out, text.p, text.n);
            return;
        }
    }
    if (!r->message.n) buf_puts(out, "failed rule: ");
    buf_append(out, r->message.n ? r->message.p : r->text.p,
               r->message.n ? r->message.n : r->text.n);
}

/* Appends an error such as "Invalid value: 3: must be even". Some reasons omit the value, and FieldValueDuplicate omits
 * the message. */
static void put_error(struct checker *c, const struct cel_rule *r, struct mp value,
                      const struct cel_value *values, struct buf *out)
{
    static const struct {
        const char *reason, *text;
        bool shows_value, shows_message;
    } reasons[] = {
        {.reason = "FieldValueInvalid",
         .text = "Invalid value",
         .shows_value = true,
         .shows_message = true},
        {.reason = "FieldValueDuplicate", .text = "Duplicate value", .shows_value = true},
        {.reason = "FieldValueForbidden", .text = "Forbidden", .shows_message = true},
        {.reason = "FieldValueRequired", .text = "Required value", .shows_message = true}};
    unsigned i = 0;
    while (strcmp(reasons[i].reason, r->reason) != 0) i++;
    buf_puts(out, reasons[i].text);
    if (reasons[i].shows_value && value.type != MP_MAP && value.type != MP_ARRAY) {
        buf_puts(out, ": ");
        causes_put_value(c->errors, value, out);
    }
    if (!reasons[i].shows_message) return;
    buf_puts(out, ": ");
    put_message(c, r, values, out);
}

static void report_failed(struct checker *c, const struct cel_rule *r, struct level *at,
                          const struct cel_value *values)
{
    struct buf text buf_auto = BUF_INIT;
    struct causes *causes = causes_for(c, r, at);
    put_error(c, r, at->value, values, &text);
    size_t mark = c->path.len;
    if (r->field_path.n) path_field(&c->path, r->field_path);
    causes_add(causes, r->reason, field_name(c), "%s", text.data);
    path_cut(&c->path, mark);
}

/* Returns the name of the schema type, which errors show in place of the value if a rule could not be evaluated. */
static const char *type_name(const struct cel_rules *node)
{
    static const char *const names[] = {
        [STRUCTURAL_ANY] = "",
        [STRUCTURAL_OBJECT] = "object",
        [STRUCTURAL_ARRAY] = "array",
        [STRUCTURAL_STRING] = "string",
        [STRUCTURAL_INTEGER] = "integer",
        [STRUCTURAL_NUMBER] = "number",
        [STRUCTURAL_BOOLEAN] = "boolean",
        [STRUCTURAL_INT_OR_STRING] = "",
    };
    return names[node->schema->type];
}

/* Reports a rule that evaluated to an error instead of true or false. */
static void report_error(struct checker *c, const struct cel_rule *r, const struct cel_rules *node,
                         struct level *at, struct str why)
{
    struct str rule = r->message.n ? r->message : r->text;
    const char *format = "Invalid value: \"%s\": %.*s evaluating rule: %.*s";
    if (c->run->stopped) {
        c->ended = true;
        format =
            "Invalid value: \"%s\": '%.*s': no further validation rules will be run due to call "
            "cost exceeds limit for rule: %.*s";
    } else if (str_starts(why, "no such overload")) {
        format =
            "Invalid value: \"%s\": '%.*s': call arguments did not match a supported operator, "
            "function or macro signature for rule: %.*s";
    }
    causes_add(causes_for(c, r, at), "FieldValueInvalid", field_name(c), format, type_name(node),
               (int)why.n, why.p, (int)rule.n, rule.p);
}

static void check_rule(struct checker *c, const struct cel_rules *node, const struct cel_rule *r,
                       struct level *at)
{
    bool has_old = at->old.type != MP_END && at->old.type != MP_NIL;
    if (!r->condition || (r->uses_old && !has_old && !r->optional_old)) return;
    if (c->run->total >= CEL_COST_OBJECT) {
        c->ended = true;
        causes_add(c->errors, "FieldValueInvalid", field_name(c),
                   "Invalid value: \"%s\": validation failed due to running out of cost budget, no "
                   "further validation rules will be run",
                   type_name(node));
        return;
    }
    struct cel_value values[RULE_VARIABLES] = {cel_read(c->run, at->value, node->type)};
    if (has_old) values[RULE_OLD_SELF] = cel_read(c->run, at->old, node->type);
    if (r->optional_old)
        values[RULE_OLD_SELF] = has_old ? cel_some(c->run, values[RULE_OLD_SELF]) : cel_none();
    struct cel_value v = cel_evaluate(c->run, r->condition, values, CEL_COST_CALL);
    if (cel_is_error(v)) {
        report_error(c, r, node, at, v.s);
    } else if (!cel_is_true(v)) {
        report_failed(c, r, at, values);
    }
}

static void check_items(struct checker *c, const struct cel_rules *r, struct level *at)
{
    struct previous old;
    unsigned i = 0;
    previous_begin(&old, r->schema, at->old);
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct level below = {.above = at, .value = it.value, .old = previous_of(&old, &it)};
        size_t mark = path_index(&c->path, i);
        check_level(c, r->items, &below);
        path_cut(&c->path, mark);
    }
    previous_end(&old);
}

static void check_fields(struct checker *c, const struct cel_rules *r, struct level *at)
{
    for (uint32_t i = 0; i < r->field_count; i++) {
        struct str name = r->fields[i].name;
        struct level below = {
            .above = at, .value = mp_get_str(at->value, name), .old = mp_get_str(at->old, name)};
        size_t mark = path_field(&c->path, name);
        check_level(c, r->fields[i].rules, &below);
        path_cut(&c->path, mark);
    }
}

static void check_values(struct checker *c, const struct cel_rules *r, struct level *at)
{
    struct previous old;
    previous_begin(&old, r->schema, at->old);
    mp_each(it, at->value) {
        if (structural_property(r->schema, it.key)) continue;
        struct level below = {.above = at, .value = it.value, .old = previous_of(&old, &it)};
        size_t mark = path_key(&c->path, it.key);
        check_level(c, r->additional, &below);
        path_cut(&c->path, mark);
    }
    previous_end(&old);
}

static void check_level(struct checker *c, const struct cel_rules *r, struct level *at)
{
    if (at->value.type == MP_END || at->value.type == MP_NIL) return;
    at->schema = r->schema;
    /* Without oldSelf, the parts of an unchanged value need not be matched with previous values. Their rules still
     * run, because they count toward the cost limit and may warn. */
    if (!r->uses_old && str_eq(at->value.raw, at->old.raw)) {
        at->state = SAME;
        at->old = (struct mp){0};
    }
    for (uint32_t i = 0; i < r->rule_count && !c->ended; i++) check_rule(c, r, &r->rules[i], at);
    if (c->ended) return;
    if (at->value.type == MP_ARRAY && r->items) check_items(c, r, at);
    if (at->value.type != MP_MAP) return;
    check_fields(c, r, at);
    if (r->additional) check_values(c, r, at);
}

void cel_rules_check(const struct cel_rules *rules, struct mp object, struct mp old,
                     struct causes *errors, struct causes *warnings)
{
    struct checker c = {
        .run = cel_run_new(CEL_COST_OBJECT), .errors = errors, .warnings = warnings};
    struct level root = {.value = object, .old = old};
    if (rules) check_level(&c, rules, &root);
    cel_run_free(c.run);
    buf_free(&c.path);
}

static void check_defaults(struct checker *c, const struct cel_rules *r, bool fills)
{
    if (!r || c->ended) return;
    size_t mark = c->path.len, before = c->errors->count;
    struct mp value = r->schema->default_value;
    if (value.type != MP_END) {
        buf_auto struct buf filled = BUF_INIT;
        path_field(&c->path, STR("default"));
        if (fills)
            value = structural_defaulted(r->schema, value, (struct str){0}, &filled);
        else if (r->uses_old)
            check_level(c, r, &(struct level){.value = value, .old = value});
        if (c->errors->count == before) check_level(c, r, &(struct level){.value = value});
        path_cut(&c->path, mark);
    }
    for (uint32_t i = 0; i < r->field_count; i++) {
        path_field(&c->path, STR("properties"));
        path_key(&c->path, r->fields[i].name);
        check_defaults(c, r->fields[i].rules, fills);
        path_cut(&c->path, mark);
    }
    path_field(&c->path, STR("items"));
    check_defaults(c, r->items, fills);
    path_cut(&c->path, mark);
}

void cel_rules_check_defaults(const struct cel_rules *rules, bool fills, struct causes *wrong)
{
    struct checker c = {.run = cel_run_new(CEL_COST_OBJECT), .errors = wrong, .warnings = wrong};
    check_defaults(&c, rules, fills);
    cel_run_free(c.run);
    buf_free(&c.path);
}
