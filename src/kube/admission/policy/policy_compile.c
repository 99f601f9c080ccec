#include "kube/admission/policy/policy_internal.h"

#include "base/mem.h"

static struct str keep(struct arena *memory, struct mp text)
{
    struct str s = mp_str(text);
    return (struct str){arena_text(memory, s), s.n};
}

static struct policy_expression compile(struct arena *memory, struct mp text,
                                        const struct expression_options *terms)
{
    struct policy_expression e = {.text = keep(memory, text)};
    struct error err = {0};
    if (!e.text.n) return e;
    if (expression_compile(terms, e.text, &e.program, &err))
        e.why = arena_text(memory, str_of(err.text));
    else
        arena_on_free(memory, e.program, cel_program_free);
    return e;
}

static const char *reason_of(struct mp reason)
{
    static const char *const reasons[] = {"Unauthorized", "Forbidden", "RequestEntityTooLarge"};
    for (size_t i = 0; i < COUNT_OF(reasons); i++)
        if (mp_is(reason, reasons[i])) return reasons[i];
    return "Invalid";
}

static void compile_validations(struct policy *p, struct mp list, struct expression_options terms)
{
    p->validations = arena_array(p->memory, struct policy_validation, list.count + 1);
    mp_each(it, list) {
        struct policy_validation *v = &p->validations[p->validation_count++];
        terms.authorizer = true;
        v->condition = compile(p->memory, mp_get(it.value, "expression"), &terms);
        terms.authorizer = false;
        v->message_expression = compile(p->memory, mp_get(it.value, "messageExpression"), &terms);
        v->message = keep(p->memory, mp_get(it.value, "message"));
        v->reason = reason_of(mp_get(it.value, "reason"));
    }
}

static void compile_annotations(struct policy *p, struct mp list,
                                const struct expression_options *terms)
{
    p->annotations = arena_array(p->memory, struct policy_annotation, list.count + 1);
    mp_each(it, list)
        p->annotations[p->annotation_count++] = (struct policy_annotation){
            keep(p->memory, mp_get(it.value, "key")),
            compile(p->memory, mp_get(it.value, "valueExpression"), terms)};
}

static void compile_mutations(struct policy *p, struct mp list, struct expression_options terms)
{
    terms.changes = true;
    p->mutations = arena_array(p->memory, struct policy_mutation, list.count + 1);
    mp_each(it, list) {
        bool is_patch = mp_is(mp_get(it.value, "patchType"), "JSONPatch");
        struct mp form = mp_get(it.value, is_patch ? "jsonPatch" : "applyConfiguration");
        p->mutations[p->mutation_count++] = (struct policy_mutation){
            is_patch, compile(p->memory, mp_get(form, "expression"), &terms)};
    }
}

static struct mp list_of(struct mp spec, const char *field)
{
    struct mp list = mp_get(spec, field);
    return list.type == MP_ARRAY ? list : (struct mp){0};
}

struct policy *policy_compile(struct str name, struct mp spec)
{
    struct arena *memory = arena_new();
    struct policy *p = arena_new_of(memory, struct policy);
    struct expression_options terms = {.authorizer = true,
                                       .params = mp_get(spec, "paramKind").type == MP_MAP};
    struct error err = {0};
    p->memory = memory;
    p->name = (struct str){arena_text(memory, name), name.n};
    p->ignores_errors = mp_is(mp_get(spec, "failurePolicy"), "Ignore");
    p->is_mutating = mp_get(spec, "mutations").type == MP_ARRAY;
    p->conditions =
        match_conditions_of_policy(list_of(spec, "matchConditions"), terms.params, &err);
    variables_compile(memory, list_of(spec, "variables"), &terms, &p->variables);
    compile_validations(p, list_of(spec, "validations"), terms);
    compile_annotations(p, list_of(spec, "auditAnnotations"), &terms);
    compile_mutations(p, list_of(spec, "mutations"), terms);
    return p;
}

void policy_free(struct policy *p)
{
    if (!p) return;
    match_conditions_free(p->conditions);
    arena_free(p->memory);
}

void policy_run_begin(struct policy_run *r, const struct policy *p, const struct policy_input *in)
{
    r->run = cel_run_new(CEL_COST_OBJECT);
    expression_values(r->run, in, r->values);
    variables_begin(&r->variables, &p->variables, r->run, r->values);
}

void policy_run_end(struct policy_run *r)
{
    cel_run_free(r->run);
}

int policy_run_expression(struct policy_run *r, const struct policy_expression *e,
                          struct cel_value *out, struct buf *wrong)
{
    if (e->program) return expression_evaluate(r->run, e->program, e->text, r->values, out, wrong);
    buf_printf(wrong, "compilation error: %s", e->why ? e->why : "there is no expression");
    return E_INVALID;
}
