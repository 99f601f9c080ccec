#include "kube/admission/policy/match_conditions.h"

#include "base/arena.h"
#include "kube/admission/policy/expression.h"

enum { CONDITIONS_MAX = 64, COST_MAX = 2500000 };

struct match_conditions {
    /* The arena that owns this struct and everything that it points to. */
    struct arena *memory;
    unsigned count;
    struct condition {
        struct str text;
        /* The compiled expression, or NULL if it does not compile. */
        struct cel_program *program;
        struct error why;
    } items[];
};

struct match_conditions *match_conditions_of_policy(struct mp list, bool has_params,
                                                    struct error *err)
{
    const struct expression_options terms = {.authorizer = true, .params = has_params};
    unsigned count = list.type == MP_ARRAY ? list.count : 0;
    if (err) err->code = 0;
    if (!count) return NULL;
    if (count > CONDITIONS_MAX) {
        (void)error_set(err, E_INVALID, "matchConditions has more than %d items", CONDITIONS_MAX);
        return NULL;
    }
    struct arena *memory = arena_new();
    struct match_conditions *m = arena_alloc(memory, sizeof *m + count * sizeof(struct condition));
    m->memory = memory;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); m->count++) {
        struct condition *c = &m->items[m->count];
        struct str text = mp_str(mp_get(it.value, "expression"));
        c->text = (struct str){arena_text(memory, text), text.n};
        if (!expression_compile(&terms, c->text, &c->program, &c->why))
            arena_on_free(memory, c->program, cel_program_free);
    }
    return m;
}

struct match_conditions *match_conditions_compile(struct mp list, struct error *err)
{
    return match_conditions_of_policy(list, false, err);
}

void match_conditions_free(struct match_conditions *m)
{
    if (m) arena_free(m->memory);
}

static int evaluate(struct cel_run *run, const struct condition *c, const struct cel_value *values,
                    bool *is_false, struct buf *wrong)
{
    struct cel_value v;
    if (!c->program) {
        buf_printf(wrong, "compilation error: %s", c->why.text);
        return E_INVALID;
    }
    int rc = expression_evaluate(run, c->program, c->text, values, &v, wrong);
    *is_false = !rc && v.kind == CEL_BOOL && !v.b;
    return rc;
}

enum match_result match_conditions_explain(const struct match_conditions *m,
                                           const struct policy_input *in, struct buf *wrong)
{
    struct cel_value values[POLICY_VARIABLE_COUNT];
    struct buf errors buf_auto = BUF_INIT;
    unsigned failed = 0;
    bool is_false = false;
    if (!m) return MATCH_YES;
    struct cel_run *run = cel_run_new(COST_MAX);
    expression_values(run, in, values);
    for (unsigned i = 0; i < m->count && !is_false; i++) {
        struct buf one buf_auto = BUF_INIT;
        int rc = evaluate(run, &m->items[i], values, &is_false, &one);
        if (!rc) continue;
        buf_printf(&errors, "%s%s", failed++ ? ", " : "", one.data);
        if (rc == E_TOOBIG) break;
    }
    cel_run_free(run);
    if (is_false) return MATCH_NO;
    if (!failed) return MATCH_YES;
    buf_printf(wrong, failed > 1 ? "[%s]" : "%s", errors.data);
    return MATCH_ERROR;
}

enum match_result match_conditions_evaluate(const struct match_conditions *m,
                                            const struct policy_input *in, struct error *err)
{
    struct buf wrong buf_auto = BUF_INIT;
    enum match_result result = match_conditions_explain(m, in, &wrong);
    if (result == MATCH_ERROR) (void)error_set(err, E_INVALID, "%s", wrong.data);
    return result;
}
