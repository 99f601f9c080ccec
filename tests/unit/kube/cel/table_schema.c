/* Cases with a schema: what a rule of a custom resource answers. */
#include "kube/cel/authorizer.h"
#include "kube/cel/rules/rules.h"
#include "kube/cel/schema_type.h"
#include "table.h"

#include <stdlib.h>

enum column { GROUP, SCHEMA, OBJECT, OLD, EXPRESSION, OUTCOME, DETAIL, COST, ESTIMATE, SINCE };

static bool has_text(struct str where, struct str what)
{
    return !what.n || (where.n && memmem(where.p, where.n, what.p, what.n));
}

static void check_number(struct str expected, uint64_t found, const char *what, struct buf *wrong)
{
    uint64_t number;
    if (!expected.n || (str_to_u64(expected, &number) && number == found)) return;
    buf_printf(wrong, "%s%s %llu, not %.*s", wrong->len ? "; " : "", what,
               (unsigned long long)found, (int)expected.n, expected.p);
}

static void check_refusal(struct table_case *c, struct str message, struct buf *wrong)
{
    bool expected = str_is(c->columns[OUTCOME], "refused") || str_is(c->columns[OUTCOME], "error");
    if (expected && has_text(message, c->columns[DETAIL])) return;
    buf_printf(wrong, "is refused: %.*s", (int)message.n, message.p);
}

/* Allows everything but what is named "no". */
static struct cel_decision decide(void *context, const struct cel_access *access)
{
    (void)context;
    return (struct cel_decision){.allowed = !str_is(access->name, "no"), .reason = access->verb};
}

static void check_result(struct table_case *c, struct cel_run *run, struct cel_value v,
                         struct buf *wrong)
{
    struct str outcome = c->columns[OUTCOME];
    if (str_is(outcome, "cost")) return; /* only the numbers count */
    if (str_is(outcome, "value")) {
        table_compare(run, v, c->columns[DETAIL], wrong);
        return;
    }
    if (str_is(outcome, "error") && cel_is_error(v) && has_text(v.s, c->columns[DETAIL])) return;
    if (v.kind == CEL_BOOL && str_is(outcome, v.b ? "true" : "false")) return;
    buf_puts(wrong, "gives ");
    table_show(v, wrong);
}

static void evaluate(struct table_case *c, const struct cel_type *type, const struct cel_program *p,
                     struct buf *wrong)
{
    struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
    struct mp object = table_json(c->memory, c->columns[OBJECT]),
              old = table_json(c->memory, c->columns[OLD]);
    const struct cel_authorizer authorizer = {.decide = decide};
    struct cel_value values[2] = {cel_read(run, object, type), cel_read(run, old, type)};
    run->authorizer = &authorizer;
    if (type->kind == CEL_AUTHORIZER) values[0] = cel_access_value(CEL_AUTHORIZER, NULL);
    if (c->columns[OBJECT].n || !c->columns[SCHEMA].n) {
        struct cel_value v = cel_evaluate(run, p, values, CEL_COST_CALL);
        check_result(c, run, v, wrong);
        check_number(c->columns[COST], run->cost, "costs", wrong);
    }
    check_number(c->columns[ESTIMATE], cel_program_estimate(p), "is estimated at", wrong);
    cel_run_free(run);
}

static void check_escape(struct table_case *c, struct buf *wrong)
{
    struct buf name buf_auto = BUF_INIT;
    struct str detail = str_is(c->columns[OUTCOME], "value") ? c->columns[DETAIL] : STR("{}");
    struct mp expected = mp_get(table_json(c->memory, detail), "string");
    bool escaped = cel_escape(c->columns[EXPRESSION], &name);
    if (escaped != str_is(c->columns[OUTCOME], "value"))
        buf_puts(wrong, escaped ? "has a name" : "has no name");
    else if (escaped && !str_eq(mp_str(expected), (struct str){name.data, name.len}))
        buf_printf(wrong, "becomes %s", name.data);
}

static void check_field_path(struct table_case *c, const struct structural *schema,
                             struct buf *wrong)
{
    struct buf path buf_auto = BUF_INIT;
    struct error err = {0};
    if (cel_rules_field_path(schema, c->columns[EXPRESSION], &path, &err)) {
        check_refusal(c, str_of(err.text), wrong);
        return;
    }
    struct mp expected = table_json(c->memory, c->columns[DETAIL]);
    if (!mp_is(mp_get(expected, "string"), path.data)) buf_printf(wrong, "becomes %s", path.data);
}

static void show_causes(const struct causes *list, struct buf *out)
{
    for (size_t i = 0; i < list->count; i++)
        buf_printf(out, "%s%s%s%s", i ? "; " : "", list->items[i].field,
                   list->items[i].field[0] ? ": " : "", list->items[i].message);
}

/* The rules stand in the schema, or the expression becomes its only one. */
static void check_rules(struct table_case *c, struct mp document, const struct structural *schema,
                        struct buf *wrong)
{
    struct causes refused = {0}, errors = {0}, warnings = {0};
    struct buf text buf_auto = BUF_INIT;
    struct str outcome = c->columns[OUTCOME];
    const struct cel_rules *rules = cel_rules_compile(
        c->memory, document, schema, &(const struct cel_rules_options){CEL_VERSION_ALL, true, NULL},
        "", &refused);
    if (!refused.count)
        cel_rules_check(rules, table_json(c->memory, c->columns[OBJECT]),
                        table_json(c->memory, c->columns[OLD]), &errors, &warnings);
    const char *found = refused.count    ? "refused"
                        : errors.count   ? "invalid"
                        : warnings.count ? "warning"
                                         : "valid";
    show_causes(refused.count ? &refused : errors.count ? &errors : &warnings, &text);
    if (str_is(outcome, "skipped") || str_is(outcome, "true")) outcome = STR("valid");
    if (!str_is(outcome, found) || !has_text((struct str){text.data, text.len}, c->columns[DETAIL]))
        buf_printf(wrong, "is %s: %s", found, text.len ? text.data : "");
    causes_free(&refused);
    causes_free(&errors);
    causes_free(&warnings);
}

/* The schema with the expression as its rule. */
static struct mp with_rule(struct table_case *c, struct mp schema)
{
    struct buf out buf_auto = BUF_INIT;
    mp_put_map(&out, schema.count + 1);
    for (struct mp_iter it = mp_items(schema); mp_iter_next(&it);) {
        mp_put_str(&out, it.key);
        mp_put(&out, it.value);
    }
    mp_put_z(&out, "x-kubernetes-validations");
    mp_put_array(&out, 1);
    mp_put_map(&out, 1);
    mp_put_z(&out, "rule");
    mp_put_str(&out, c->columns[EXPRESSION]);
    return mp_read(arena_text(c->memory, (struct str){out.data, out.len}), out.len);
}

static void check_expression(struct table_case *c, const struct structural *schema,
                             struct buf *wrong)
{
    const struct cel_type *type =
        schema ? cel_schema_type(c->memory, schema, schema->embedded) : cel_type_of(CEL_AUTHORIZER);
    const struct cel_variable variables[] = {{schema ? STR("self") : STR("authorizer"), type},
                                             {STR("oldSelf"), type}};
    const struct cel_environment env = {.variables = variables,
                                        .variable_count = !type    ? 0
                                                          : schema ? 2
                                                                   : 1,
                                        .version = CEL_VERSION_ALL,
                                        .strict = true};
    struct cel_program *p = NULL;
    struct error err = {0};
    if (cel_compile(&env, c->columns[EXPRESSION], &p, &err)) {
        check_refusal(c, str_of(err.text), wrong);
    } else if (str_is(c->columns[OUTCOME], "refused")) {
        buf_puts(wrong, "is not refused");
    } else {
        evaluate(c, type, p, wrong);
    }
    cel_program_free(p);
}

void table_check_schema(struct table_case *c, struct buf *wrong)
{
    struct error err = {0};
    const struct structural *schema = NULL;
    struct str group = c->columns[GROUP];
    struct mp document = table_json(c->memory, c->columns[SCHEMA]);
    if (str_is(group, "escape")) {
        check_escape(c, wrong);
    } else if (c->columns[SCHEMA].n && structural_compile(c->memory, document, &schema, &err)) {
        buf_printf(wrong, "the schema is refused: %s", err.text);
    } else if (str_is(group, "field path")) {
        check_field_path(c, schema, wrong);
    } else if (str_is(group, "definition") || str_is(c->columns[OUTCOME], "skipped")) {
        check_rules(c, with_rule(c, document), schema, wrong);
    } else if (!c->columns[EXPRESSION].n) {
        check_rules(c, document, schema, wrong);
    } else {
        check_expression(c, schema, wrong);
    }
}
