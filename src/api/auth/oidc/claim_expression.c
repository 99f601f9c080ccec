#include "api/auth/oidc/claim_expression.h"

#include "kube/admission/policy/expression.h"

#include <ctype.h>

static const struct cel_type claim_name = {.kind = CEL_STRING}, claim_value = {.kind = CEL_DYN},
                             claim_map = {
                                 .kind = CEL_MAP, .key = &claim_name, .item = &claim_value};

static const struct cel_type *claim_variable_type(enum claim_variable variable)
{
    return variable == VARIABLE_USER ? expression_user_type() : &claim_map;
}

static bool claim_result_is_possible(enum claim_result result, enum cel_kind kind)
{
    if (kind == CEL_DYN) return true;
    if (result == RESULT_BOOL) return kind == CEL_BOOL;
    return kind == CEL_STRING ||
           (result == RESULT_STRINGS && (kind == CEL_LIST || kind == CEL_NULL));
}

int claim_expression_compile(struct arena *arena, struct str text, enum claim_variable variable,
                             enum claim_result result, struct claim_expression *out,
                             struct error *err)
{
    static const char *const wanted[] = {[RESULT_BOOL] = "a bool",
                                         [RESULT_STRING] = "a string",
                                         [RESULT_STRINGS] = "a string or a list of strings"};
    const struct cel_variable only = {.name = str_of(variable == VARIABLE_USER ? "user" : "claims"),
                                      .type = claim_variable_type(variable)};
    const struct cel_environment env = {
        .variables = &only, .variable_count = 1, .version = CEL_VERSION_ALL};
    struct cel_program *program;
    int rc = cel_compile(&env, text, &program, err);
    if (rc) return rc;
    arena_on_free(arena, program, cel_program_free);
    if (!claim_result_is_possible(result, cel_program_type(program)->kind))
        return error_set(err, E_INVALID, "must evaluate to %s", wanted[result]);
    *out = (struct claim_expression){.text = text, .program = program, .variable = variable};
    return 0;
}

int claim_expression_evaluate(const struct claim_expression *e, struct cel_run *run,
                              struct mp input, struct cel_value *out, struct error *err)
{
    struct cel_value variable = cel_read(run, input, claim_variable_type(e->variable));
    *out = cel_evaluate(run, e->program, &variable, CEL_COST_CALL);
    if (!cel_is_error(*out)) return 0;
    return error_set(err, E_INVALID, "the expression '%.*s' failed: %.*s", STR_ARGS(e->text),
                     STR_ARGS(out->s));
}

bool claim_expression_uses(const struct claim_expression *e, const char *claim)
{
    struct str rest = e->text, piece, before = {0};
    size_t n = strlen(claim);
    for (; rest.n && str_split(&rest, '.', &piece); before = piece) {
        if (str_starts(piece, "?")) piece = (struct str){piece.p + 1, piece.n - 1};
        if (str_ends(before, "claims") && str_starts(piece, claim) &&
            (piece.n == n || (!isalnum((unsigned char)piece.p[n]) && piece.p[n] != '_')))
            return true;
    }
    return false;
}
