#include "base/mem.h"
#include "base/text_file.h"
#include "kube/cel/function_cost.h"
#include "kube/cel/rules/rules_internal.h"
#include "kube/cel/schema_type.h"
#include "proto/codec/lookup.h"
#include "proto/schema/field_path.h"

#include <stdio.h>

/* The number of rules that the error names if the total cost is too high. */
enum { CONTRIBUTING = 4 };
enum { RULE_COST_MAX = 10000000, TOTAL_COST_MAX = 100000000, REQUEST_MAX = 3 * 1024 * 1024 };
/* A rule that costs less than this is never named as contributing to the total. */
enum { NAMED_COST_MIN = TOTAL_COST_MAX / 100 };

struct compiler {
    struct arena *memory;
    const struct cel_rules_options *terms;
    struct buf path;
    struct causes *wrong;
    uint64_t total; /* The estimated cost of all rules together. */
    /* The most expensive rules so far, in descending order of cost. */
    struct {
        uint64_t cost;
        const char *path;
    } dearest[CONTRIBUTING];
};

/* The compiler's current position in the schema. */
struct place {
    const struct cel_type *type;
    /* The maximum number of values that an object can have at this position, given the limits of the enclosing lists
     * and maps. */
    uint64_t times;
    /* An enclosing list or map has no limit, so only the maximum request size bounds the number of values. */
    bool unlimited;
    /* The path of an enclosing list whose items cannot be matched with their previous values, or NULL if there is
     * none. */
    const char *uncorrelated;
};

static const struct cel_rules *compile_node(struct compiler *c, struct mp schema,
                                            const struct structural *s, struct place at);

static void report(struct compiler *c, const char *field, struct mp value, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
static void report(struct compiler *c, const char *field, struct mp value, const char *format, ...)
{
    struct buf shown buf_auto = BUF_INIT, text buf_auto = BUF_INIT;
    size_t mark = path_field(&c->path, str_of(field));
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    causes_put_value(c->wrong, value, &shown);
    causes_add(c->wrong, "FieldValueInvalid", path_text(&c->path), "Invalid value: %s: %s",
               shown.data, text.data);
    path_cut(&c->path, mark);
}

static void forbid_cost(struct compiler *c, const char *path, const char *what, uint64_t cost,
                        uint64_t limit)
{
    char text[32] = "more than 100x";
    double factor = (double)cost / (double)limit;
    if (factor <= 100) (void)snprintf(text, sizeof text, factor < 1.5 ? "%fx" : "%.1fx", factor);
    causes_add(
        c->wrong, "FieldValueForbidden", path,
        "Forbidden: %s exceeds budget by factor of %s (try simplifying the rule, or adding "
        "maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)",
        what, text);
}

static void check_cost(struct compiler *c, const char *field, const struct cel_program *p,
                       uint64_t times)
{
    size_t mark = path_field(&c->path, str_of(field));
    uint64_t cost = cel_product(cel_program_estimate(p), times);
    unsigned at = CONTRIBUTING;
    c->total = cel_sum(c->total, cost);
    while (at && cost >= NAMED_COST_MIN && c->dearest[at - 1].cost < cost) at--;
    for (unsigned i = CONTRIBUTING - 1; i > at; i--) c->dearest[i] = c->dearest[i - 1];
    if (at < CONTRIBUTING) {
        c->dearest[at].cost = cost;
        c->dearest[at].path = arena_text(c->memory, str_of(path_text(&c->path)));
    }
    if (cost > RULE_COST_MAX && c->terms->strict)
        forbid_cost(c, path_text(&c->path),
                    strcmp(field, "rule") == 0 ? "estimated rule cost"
                                               : "estimated messageExpression cost",
                    cost, RULE_COST_MAX);
    path_cut(&c->path, mark);
}

/* Reports an error, and names the most expensive rules, if all rules together cost too much. */
static void check_total(struct compiler *c)
{
    if (c->total <= TOTAL_COST_MAX || !c->terms->strict) return;
    for (unsigned i = 0; i < CONTRIBUTING && c->dearest[i].path; i++)
        causes_add(c->wrong, "FieldValueForbidden", c->dearest[i].path,
                   "Forbidden: contributed to estimated rule cost total exceeding cost limit for "
                   "entire OpenAPIv3 schema");
    forbid_cost(c, path_text(&c->path),
                "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
                c->total, TOTAL_COST_MAX);
}

static struct cel_program *compile_expression(struct compiler *c, const char *field, struct mp text,
                                              struct place at, bool optional_old,
                                              enum cel_kind result)
{
    struct cel_variable *variables = arena_array(c->memory, struct cel_variable, RULE_VARIABLES);
    variables[RULE_SELF] = (struct cel_variable){STR("self"), at.type};
    variables[RULE_OLD_SELF] = (struct cel_variable){STR("oldSelf"), at.type};
    if (optional_old)
        variables[RULE_OLD_SELF].type = cel_type_with(c->memory, CEL_OPTIONAL, at.type);
    bool stored = c->terms->stored && map_get(c->terms->stored, text.s.p, text.s.n);
    const struct cel_environment env = {.variables = variables,
                                        .variable_count = RULE_VARIABLES,
                                        .version = stored ? CEL_VERSION_ALL : c->terms->version,
                                        .strict = c->terms->strict && !stored};
    struct cel_program *p;
    struct error err = {0};
    if (cel_compile(&env, text.s, &p, &err)) {
        report(c, field, text, "compilation failed: %s", err.text);
        return NULL;
    }
    arena_on_free(c->memory, p, cel_program_free);
    enum cel_kind found = cel_program_type(p)->kind;
    if (found != result && (found != CEL_DYN || env.strict)) {
        report(c, field, text,
               result == CEL_BOOL ? "cel expression must evaluate to a bool"
                                  : "messageExpression must evaluate to a string");
        return NULL;
    }
    uint64_t times = at.unlimited ? REQUEST_MAX / (at.type->smallest + 1) : at.times;
    check_cost(c, field, p, result == CEL_BOOL ? times : 1);
    return p;
}

/* Checks that oldSelf is used only where a previous value can be found, and that optionalOldSelf is set only if the
 * rule uses oldSelf. */
static void check_old_self(struct compiler *c, struct mp rule, const struct cel_rule *r,
                           struct place at)
{
    struct mp flag = mp_get(rule, "optionalOldSelf");
    if (r->uses_old && at.uncorrelated)
        report(c, "rule", mp_get(rule, "rule"),
               "oldSelf cannot be used on the uncorrelatable portion of the schema within %s",
               at.uncorrelated);
    if (r->optional_old && !r->uses_old)
        report(c, "optionalOldSelf", flag, "may not be set if oldSelf is not used in rule");
}

static const char *reason_of(struct mp reason)
{
    static const char *const reasons[] = {"FieldValueForbidden", "FieldValueRequired",
                                          "FieldValueDuplicate"};
    for (size_t i = 0; i < COUNT_OF(reasons); i++)
        if (mp_is(reason, reasons[i])) return reasons[i];
    return "FieldValueInvalid";
}

static void compile_rule(struct compiler *c, struct mp rule, const struct structural *s,
                         struct place at, struct cel_rule *r)
{
    struct mp text = mp_get(rule, "rule"), message = mp_get(rule, "messageExpression");
    struct mp path = mp_get(rule, "fieldPath");
    struct buf field buf_auto = BUF_INIT;
    r->text = text_trim(mp_str(text));
    r->message = text_trim(mp_str(mp_get(rule, "message")));
    r->reason = reason_of(mp_get(rule, "reason"));
    r->optional_old = mp_bool(mp_get(rule, "optionalOldSelf"), false);
    r->condition = compile_expression(c, "rule", text, at, r->optional_old, CEL_BOOL);
    if (mp_str(message).n)
        r->message_expression =
            compile_expression(c, "messageExpression", message, at, r->optional_old, CEL_STRING);
    if (r->condition) {
        r->uses_old = cel_program_uses(r->condition, RULE_OLD_SELF);
        check_old_self(c, rule, r, at);
    }
    if (!mp_str(path).n) return;
    struct error err = {0};
    if (cel_rules_field_path(s, path.s, &field, &err))
        report(c, "fieldPath", path, "fieldPath must be a valid path: %s", err.text);
    r->field_path = (struct str){arena_text(c->memory, buf_str(&field)), field.len};
}

static void compile_rules(struct compiler *c, struct mp list, const struct structural *s,
                          struct place at, struct cel_rules *out)
{
    size_t mark = path_field(&c->path, STR("x-kubernetes-validations"));
    struct cel_rule *rules = arena_array(c->memory, struct cel_rule, list.count);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); out->rule_count++) {
        size_t inner = path_index(&c->path, out->rule_count);
        compile_rule(c, it.value, s, at, &rules[out->rule_count]);
        path_cut(&c->path, inner);
    }
    out->rules = rules;
    path_cut(&c->path, mark);
}

/* Returns the type of a nested value, taken from the enclosing type if possible. Otherwise it is derived from the
 * schema, because a value of an unknown type can have parts of known types. */
static const struct cel_type *type_below(struct compiler *c, const struct cel_type *above,
                                         struct str key, const struct structural *s)
{
    for (uint32_t i = 0; above && i < above->field_count; i++)
        if (str_eq(above->fields[i].key, key)) return above->fields[i].type;
    if (above && above->item) return above->item;
    return cel_schema_type(c->memory, s, s->embedded);
}

static void compile_properties(struct compiler *c, struct mp schema, const struct structural *s,
                               struct place at, struct cel_rules *out)
{
    lookup_auto struct lookup properties = lookup_map(mp_get(schema, "properties"));
    struct cel_rules_field *fields =
        arena_array(c->memory, struct cel_rules_field, s->property_count);
    size_t mark = path_field(&c->path, STR("properties"));
    for (uint32_t i = 0; i < s->property_count; i++) {
        struct str name = s->properties[i].name;
        size_t inner = path_key(&c->path, name);
        const struct structural *below = s->properties[i].schema;
        struct place inside = at;
        inside.type = type_below(c, at.type, name, below);
        const struct cel_rules *rules =
            compile_node(c, lookup_value(&properties, name), below, inside);
        if (rules) fields[out->field_count++] = (struct cel_rules_field){name, rules};
        path_cut(&c->path, inner);
    }
    out->fields = fields;
    path_cut(&c->path, mark);
}

/* Compiles the rules for list items or map values. They run once per element, so their cost is multiplied by `limit`,
 * which is negative if there is no limit. */
static const struct cel_rules *compile_many(struct compiler *c, struct mp schema, const char *field,
                                            const struct structural *s, struct place at,
                                            int64_t limit)
{
    size_t mark = path_field(&c->path, str_of(field));
    at.unlimited |= limit < 0;
    at.times = cel_product(at.times, limit < 0 ? 1 : (uint64_t)limit);
    at.type = type_below(c, at.type, (struct str){0}, s);
    const struct cel_rules *rules = compile_node(c, mp_get(schema, field), s, at);
    path_cut(&c->path, mark);
    return rules;
}

static const struct cel_rules *compile_items(struct compiler *c, struct mp schema,
                                             const struct structural *s, struct place at)
{
    if (s->list != STRUCTURAL_MAP && !at.uncorrelated)
        at.uncorrelated = arena_text(c->memory, str_of(path_text(&c->path)));
    return compile_many(c, schema, "items", s->items, at, s->rules ? s->rules->max_items : -1);
}

static const struct cel_rules *compile_node(struct compiler *c, struct mp schema,
                                            const struct structural *s, struct place at)
{
    struct cel_rules out = {.schema = s, .type = at.type};
    bool has_below =
        schema.raw.n && memmem(schema.raw.p, schema.raw.n, "x-kubernetes-validations", 24);
    if (!has_below) return NULL;
    struct mp rules = mp_get(schema, "x-kubernetes-validations");
    if (rules.type == MP_ARRAY && rules.count && at.type) compile_rules(c, rules, s, at, &out);
    if (s->property_count) compile_properties(c, schema, s, at, &out);
    if (s->items) out.items = compile_items(c, schema, s, at);
    if (s->additional)
        out.additional = compile_many(c, schema, "additionalProperties", s->additional, at,
                                      s->rules ? s->rules->max_properties : -1);
    if (!out.rule_count && !out.field_count && !out.items && !out.additional) return NULL;
    out.uses_old =
        (out.items && out.items->uses_old) || (out.additional && out.additional->uses_old);
    for (uint32_t i = 0; i < out.rule_count; i++) {
        const struct cel_program *message = out.rules[i].message_expression;
        out.uses_old |=
            out.rules[i].uses_old || (message && cel_program_uses(message, RULE_OLD_SELF));
    }
    for (uint32_t i = 0; i < out.field_count; i++) out.uses_old |= out.fields[i].rules->uses_old;
    struct cel_rules *copy = arena_new_of(c->memory, struct cel_rules);
    *copy = out;
    return copy;
}

const struct cel_rules *cel_rules_compile(struct arena *memory, struct mp schema,
                                          const struct structural *structural,
                                          const struct cel_rules_options *terms, const char *path,
                                          struct causes *wrong)
{
    struct compiler c = {.memory = memory, .terms = terms, .wrong = wrong};
    buf_puts(&c.path, path);
    bool is_object = structural->type == STRUCTURAL_OBJECT;
    struct place root = {.type = cel_schema_type(memory, structural, is_object), .times = 1};
    const struct cel_rules *rules = compile_node(&c, schema, structural, root);
    check_total(&c);
    buf_free(&c.path);
    return rules;
}

void cel_rules_collect_expressions(struct mp schema, struct map *out)
{
    static const char *const fields[] = {"rule", "messageExpression"};
    mp_each(it, mp_get(schema, "x-kubernetes-validations"))
        for (size_t i = 0; i < COUNT_OF(fields); i++) {
            struct str text = mp_str(mp_get(it.value, fields[i]));
            if (text.n) map_put(out, text.p, text.n, out);
        }
    mp_each(it, schema) cel_rules_collect_expressions(it.value, out);
}
