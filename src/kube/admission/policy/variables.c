#include "kube/admission/policy/variables.h"

#include "base/mem.h"

#include <stdlib.h>

/* The limit on variables that use other variables in a chain, because each one is evaluated recursively on the
 * stack. */
enum { DEPTH_MAX = 32 };

struct variable {
    struct cel_program *program; /* The compiled expression, or NULL if it does not compile. */
    const char *why;
};

struct named {
    struct str name;
    uint32_t declared; /* The variable's position in spec.variables. */
};

static int by_name(const void *a, const void *b)
{
    const struct named *x = a, *y = b;
    int order = str_cmp(x->name, y->name);
    return order ? order : (x->declared > y->declared) - (x->declared < y->declared);
}

/* Returns the type under which other expressions see a variable. As in Kubernetes, object types with declared fields
 * become dyn, and so do optional and library types. */
static const struct cel_type *type_of(const struct cel_program *p)
{
    const struct cel_type *t = p ? cel_program_type(p) : cel_type_of(CEL_DYN);
    return t->kind == CEL_OBJECT || t->kind > CEL_DURATION ? cel_type_of(CEL_DYN) : t;
}

/* Compiles one variable and sets the type of its field, which makes it visible to the variables after it. */
static void compile(struct arena *memory, struct str text, const struct expression_options *terms,
                    struct variable *out, struct cel_field *field)
{
    struct error err = {0};
    out->program = NULL;
    if (expression_compile(terms, text, &out->program, &err))
        out->why = arena_text(memory, str_of(err.text));
    else
        arena_on_free(memory, out->program, cel_program_free);
    field->type = type_of(out->program);
}

void variables_compile(struct arena *memory, struct mp list, struct expression_options *terms,
                       struct variables *out)
{
    uint32_t count = list.type == MP_ARRAY ? list.count : 0, i = 0, names = 0;
    struct cel_type *type = arena_new_of(memory, struct cel_type);
    struct cel_field *fields = arena_array(memory, struct cel_field, count + 1);
    struct variable *variables = arena_array(memory, struct variable, count + 1);
    mem_auto struct named *sorted = mem_zalloc((count + 1) * sizeof *sorted);
    /* This maps a position in the list to the index of the sorted field. */
    mem_auto uint32_t *place = mem_zalloc((count + 1) * sizeof *place);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++)
        sorted[i] = (struct named){mp_str(mp_get(it.value, "name")), i};
    qsort(sorted, count, sizeof *sorted, by_name);
    /* Variables of the same name share a field, so the last one wins. */
    for (i = 0; i < count; i++) {
        struct str name = {arena_text(memory, sorted[i].name), sorted[i].name.n};
        if (!i || !str_eq(name, fields[names - 1].name))
            fields[names++] = (struct cel_field){.name = name, .key = name};
        place[sorted[i].declared] = names - 1;
    }
    *type = (struct cel_type){.kind = CEL_OBJECT,
                              .name = STR("kubernetes.variables"),
                              .fields = fields,
                              .field_count = names};
    *out = (struct variables){type, variables};
    terms->variables = type;
    i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++)
        compile(memory, mp_str(mp_get(it.value, "expression")), terms, &variables[place[i]],
                &fields[place[i]]);
}

const char *variables_compile_error(const struct variables *v, struct str name)
{
    const struct cel_field *f = cel_type_field(v->type, name);
    return f ? v->fields[f - v->type->fields].why : NULL;
}

static struct cel_value evaluate(struct cel_run *run, struct variables_run *v, uint32_t i)
{
    const struct variable *x = &v->variables->fields[i];
    struct str name = v->variables->type->fields[i].name;
    if (!x->program)
        return cel_fail(run, "composited variable \"%.*s\" fails to compile: %s", STR_ARGS(name),
                        x->why);
    if (v->depth == DEPTH_MAX)
        return cel_fail(run, "variable \"%.*s\" uses too many others", STR_ARGS(name));
    v->depth++;
    struct cel_value value = cel_evaluate(run, x->program, v->values, CEL_COST_CALL);
    v->depth--;
    if (!cel_is_error(value)) return value;
    return cel_fail(run, "composited variable \"%.*s\" fails to evaluate: %.*s", STR_ARGS(name),
                    STR_ARGS(value.s));
}

static void compute(struct cel_run *run, struct cel_lazy_object *late, uint32_t i)
{
    struct variables_run *v = (struct variables_run *)late;
    /* This placeholder catches a variable that refers to itself, which is possible through dyn(variables). */
    late->fields[i] = cel_fail(run, "a variable cannot use itself");
    late->fields[i] = evaluate(run, v, i);
}

void variables_begin(struct variables_run *v, const struct variables *variables,
                     struct cel_run *run, struct cel_value *values)
{
    uint32_t count = variables->type->field_count;
    *v = (struct variables_run){.late = {cel_new(run, struct cel_value, count + 1), compute},
                                .variables = variables,
                                .values = values};
    run->late = &v->late;
    if (v->late.fields)
        values[POLICY_VARIABLES] = (struct cel_value){
            .kind = CEL_OBJECT, .count = count, .type = variables->type, .items = v->late.fields};
}
