/* Validates the CEL expressions in admission webhooks and admission policies. The variables that these expressions may
 * use are described in kube/admission/policy/expression.h. */
#include "base/mem.h"
#include "kube/validation/rules/rules_internal.h"

#include <stdio.h>

bool expression_is_blank(struct mp text)
{
    struct str s = mp_str(text);
    for (size_t i = 0; i < s.n; i++)
        if (!strchr(" \t\r\n\v\f", s.p[i])) return false;
    return true;
}

/* Checks that an expression has the result type `wanted`. Legacy behavior also accepts a type that is known only
 * when the expression runs. */
static void check_type(struct checker *c, const char *sub, struct mp text,
                       const struct cel_type *made, const char *wanted)
{
    struct buf found buf_auto = BUF_INIT;
    cel_type_write(made, &found);
    bool is_text = made->kind == CEL_STRING || made->kind == CEL_NULL;
    if ((is_text && strcmp(wanted, STRING_OR_NULL) == 0) || strcmp(found.data, wanted) == 0 ||
        (c->is_legacy && made->kind == CEL_DYN) ||
        (strcmp(found.data, "list(dyn)") == 0 && str_starts(str_of(wanted), "list(")))
        return;
    mem_auto char *why = mem_printf("must evaluate to %s but got %s", wanted, found.data);
    check_invalid(c, sub, text, why);
}

void check_compile_error(struct checker *c, const char *sub, struct mp text, const char *wrong)
{
    check_add(c, "FieldValueInvalid", sub, "Invalid value: %s: %s", check_quote(c, mp_str(text)),
              wrong);
}

void check_expression(struct checker *c, const char *sub, struct mp text,
                      const struct expression_options *terms, const char *wanted)
{
    struct expression_options now = *terms;
    struct cel_program *p = NULL;
    struct error err = {0};
    now.is_new = true;
    now.stored = check_old_texts(c);
    bool stored = expression_is_stored(&now, mp_str(text));
    if (!expression_compile(&now, mp_str(text), &p, &err)) {
        if (!stored) check_type(c, sub, text, cel_program_type(p), wanted);
        cel_program_free(p);
    } else if (!stored) {
        check_compile_error(c, sub, text, err.text);
    }
}

/* Checks the matchConditions of a webhook or of an admission policy. Expressions beyond the first CONDITIONS_MAX are
 * not compiled. */
check_fn check_match_conditions;
void check_match_conditions(struct checker *c, const struct check_scope *at)
{
    enum { CONDITIONS_MAX = 64 };
    const struct expression_options terms = {
        .authorizer = true, .params = mp_get(at->object, "paramKind").type == MP_MAP};
    unsigned i = 0;
    char path[64];
    if (at->value.count > CONDITIONS_MAX)
        check_add(c, "FieldValueTooMany", "matchConditions",
                  "Too many: %u: must have at most %d items", at->value.count, CONDITIONS_MAX);
    for (struct mp_iter it = mp_items(at->value); i < CONDITIONS_MAX && mp_iter_next(&it); i++) {
        struct mp text = mp_get(it.value, "expression");
        snprintf(path, sizeof path, "matchConditions[%u].expression", i);
        if (expression_is_blank(text))
            check_required(c, path, NULL);
        else
            check_expression(c, path, text, &terms, "bool");
    }
    check_unique(c, "matchConditions", at->value, "name");
}
