/* Cases of the CEL specification: expressions with declared and bound variables. */
#include "table.h"

enum column { MODE = 5, CONTAINER, EXPRESSION, DECLARATIONS, BINDINGS, KIND, EXPECTED, DEDUCED };

static void declare(struct table_case *c, struct cel_environment *env, struct cel_value *values,
                    struct cel_run *run)
{
    struct mp declared = table_json(c->memory, c->columns[DECLARATIONS]),
              bound = table_json(c->memory, c->columns[BINDINGS]);
    struct cel_variable *variables =
        arena_array(c->memory, struct cel_variable, declared.count + bound.count + 1);
    for (struct mp_iter it = mp_items(declared); mp_iter_next(&it);) {
        struct str name = mp_at(it.value, 0).s, type = mp_at(it.value, 1).s;
        struct mp value = mp_get_str(bound, name);
        values[env->variable_count] =
            value.type == MP_END ? cel_fail(run, "no such attribute") : table_value(run, value);
        variables[env->variable_count++] =
            (struct cel_variable){name, table_type(c->memory, &type)};
    }
    env->variables = variables;
}

static void check_type(struct table_case *c, const struct cel_program *p, struct buf *wrong)
{
    struct buf type buf_auto = BUF_INIT;
    struct str expected = c->columns[DEDUCED];
    cel_type_write(cel_program_type(p), &type);
    if (str_is(expected, "null_type")) expected = STR("null");
    if (expected.n && !str_is(expected, type.data))
        buf_printf(wrong, "has the type %s, not %.*s", type.data, (int)expected.n, expected.p);
}

void table_check_specification(struct table_case *c, struct buf *wrong)
{
    struct cel_environment env = {.version = CEL_VERSION_ALL,
                                  .unchecked = str_is(c->columns[MODE], "nocheck")};
    struct cel_run *run = cel_run_new(CEL_COST_OBJECT);
    struct cel_program *p = NULL;
    struct cel_value values[64];
    struct error err = {0};
    bool expects_error = str_is(c->columns[KIND], "error");
    declare(c, &env, values, run);
    if (cel_compile(&env, c->columns[EXPRESSION], &p, &err)) {
        if (!expects_error) buf_printf(wrong, "is refused: %s", err.text);
    } else {
        if (!env.unchecked) check_type(c, p, wrong);
        if (!str_is(c->columns[MODE], "checkonly")) {
            struct cel_value v = cel_evaluate(run, p, values, CEL_COST_CALL);
            if (!expects_error) table_compare(run, v, c->columns[EXPECTED], wrong);
            if (expects_error && !cel_is_error(v)) {
                buf_puts(wrong, "gives no error but ");
                table_show(v, wrong);
            }
        }
    }
    cel_program_free(p);
    cel_run_free(run);
}
