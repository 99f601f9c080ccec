/* Validation rules for ValidatingAdmissionPolicies, MutatingAdmissionPolicies and their bindings. */
#include "base/mem.h"
#include "base/text_file.h"
#include "kube/admission/policy/variables.h"
#include "kube/cel/lexer.h"
#include "kube/validation/rules/rules_internal.h"

#include <ctype.h>

/* --- expressions and their result types --- */

struct expressions {
    struct checker *c;
    struct expression_options terms;
};

static void check_each(struct expressions *e, struct mp list, const char *at, const char *field,
                       const char *wanted)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct mp text = mp_path(it.value, field);
        mem_auto char *sub = mem_printf("%s[%u].%s", at, i, field);
        if (!expression_is_blank(text)) check_expression(e->c, sub, text, &e->terms, wanted);
    }
}

static void check_variables(struct expressions *e, struct arena *memory, struct mp list)
{
    struct variables variables;
    unsigned i = 0;
    variables_compile(memory, list, &e->terms, &variables);
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct mp text = mp_get(it.value, "expression");
        const char *wrong = variables_compile_error(&variables, mp_str(mp_get(it.value, "name")));
        mem_auto char *sub = mem_printf("variables[%u].expression", i);
        if (wrong && !expression_is_blank(text) && !expression_is_stored(&e->terms, mp_str(text)))
            check_compile_error(e->c, sub, text, wrong);
    }
}

/* Checks the variables and the other expressions of a policy in one pass, because an expression may refer to the
 * variables that are declared before it. */
static void check_expressions(struct checker *c, const struct check_scope *spec)
{
    struct arena *memory = arena_new();
    struct expressions e = {c,
                            {.authorizer = true,
                             .params = check_get(spec, "paramKind").type == MP_MAP,
                             .is_new = true,
                             .stored = check_old_texts(c)}};
    struct mp validations = mp_get(spec->object, "validations");
    check_variables(&e, memory, mp_get(spec->object, "variables"));
    check_each(&e, validations, "validations", "expression", "bool");
    check_each(&e, mp_get(spec->object, "auditAnnotations"), "auditAnnotations", "valueExpression",
               STRING_OR_NULL);
    e.terms.authorizer = false;
    check_each(&e, validations, "validations", "messageExpression", "string");
    e.terms.authorizer = e.terms.changes = true;
    struct mp mutations = mp_get(spec->object, "mutations");
    check_each(&e, mutations, "mutations", "jsonPatch.expression", "list(JSONPatch)");
    check_each(&e, mutations, "mutations", "applyConfiguration.expression", "Object");
    arena_free(memory);
}

static void require_expression(struct checker *c, const struct check_scope *at, const char *field,
                               const char *why)
{
    if (expression_is_blank(check_get(at, field))) check_required(c, field, why);
}

/* --- policies --- */

static void policy_rules(struct checker *c, const struct check_scope *at)
{
    struct mp constraints = check_get(at, "matchConstraints");
    if (constraints.type == MP_MAP && check_empty(mp_get(constraints, "resourceRules")))
        check_required(c, "matchConstraints.resourceRules", NULL);
}

check_fn check_validating_policy;
void check_validating_policy(struct checker *c, const struct check_scope *at)
{
    enum { ANNOTATIONS_MAX = 20 };
    static const char nothing[] = "validations or auditAnnotations must contain at least one item";
    struct mp annotations = check_get(at, "auditAnnotations");
    policy_rules(c, at);
    if (check_empty(check_get(at, "validations")) && check_empty(annotations)) {
        check_required(c, "validations", nothing);
        check_required(c, "auditAnnotations", nothing);
    }
    if (annotations.count > ANNOTATIONS_MAX)
        check_invalid(c, "auditAnnotations", annotations,
                      "must not have more than 20 auditAnnotations");
    check_expressions(c, at);
}

static void refuse_deletes(struct checker *c, const char *where, struct mp resources)
{
    static const char *const allowed[] = {"*", "CONNECT", "CREATE", "UPDATE", NULL};
    mp_each(rule, mp_get(resources, "resourceRules"))
        mp_each(it, mp_get(rule.value, "operations"))
            if (!check_among(mp_str(it.value), allowed))
                check_unsupported(c, where, mp_str(it.value), allowed);
}

check_fn check_mutating_policy;
void check_mutating_policy(struct checker *c, const struct check_scope *at)
{
    policy_rules(c, at);
    refuse_deletes(c, "matchConstraints.resourceRules.operations",
                   check_get(at, "matchConstraints"));
    check_expressions(c, at);
}

static bool is_identifier(struct str s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] != '_' && !(i ? isalnum : isalpha)((unsigned char)s.p[i])) return false;
    return !cel_is_reserved(s);
}

check_fn check_policy_variable;
void check_policy_variable(struct checker *c, const struct check_scope *at)
{
    struct mp name = check_get(at, "name");
    if (!check_empty(name) && !is_identifier(mp_str(name)))
        check_invalid(c, "name", name, "must be a valid CEL identifier");
    require_expression(c, at, "expression", "expression is not specified");
}

static void policy_message(struct checker *c, struct mp message)
{
    struct str text = text_trim(mp_str(message));
    if (mp_str(message).n && expression_is_blank(message))
        check_invalid(c, "message", message, "must be non-empty if specified");
    else if (text.n && (memchr(text.p, '\n', text.n) || memchr(text.p, '\r', text.n)))
        check_invalid(c, "message", message, "must not contain line breaks");
}

check_fn check_policy_validation;
void check_policy_validation(struct checker *c, const struct check_scope *at)
{
    struct mp text = check_get(at, "messageExpression");
    require_expression(c, at, "expression", "expression is not specified");
    policy_message(c, check_get(at, "message"));
    if (mp_str(text).n && expression_is_blank(text))
        check_invalid(c, "messageExpression", text, "must be non-empty if specified");
}

/* Audit events show the key as "POLICY/KEY", so that whole string must be a qualified name. */
check_fn check_audit_annotation;
void check_audit_annotation(struct checker *c, const struct check_scope *at)
{
    enum { EXPRESSION_MAX = 5 * 1024 };
    struct mp key = check_get(at, "key");
    struct str policy = check_object_name(at), own = mp_str(key);
    mem_auto char *whole = mem_printf("%.*s/%.*s", STR_ARGS(policy), STR_ARGS(own));
    const char *wrong = name_check_qualified(str_of(whole));
    if (wrong) check_invalid_str(c, "key", str_of(whole), wrong);
    require_expression(c, at, "valueExpression", "valueExpression is not specified");
    check_max_length(c, "valueExpression", text_trim(mp_str(check_get(at, "valueExpression"))).n,
                     EXPRESSION_MAX);
}

check_fn check_mutation;
void check_mutation(struct checker *c, const struct check_scope *at)
{
    static const struct {
        const char *type, *field, *missing, *unwanted;
    } forms[] = {
        {.type = "ApplyConfiguration",
         .field = "applyConfiguration",
         .missing = "must be specified when patchType is ApplyConfiguration",
         .unwanted = "must not be specified when patchType is JSONPatch"},
        {.type = "JSONPatch",
         .field = "jsonPatch",
         .missing = "must be specified when patchType is JSONPatch",
         .unwanted = "must not be specified when patchType is ApplyConfiguration"},
    };
    struct mp type = check_get(at, "patchType");
    if (!mp_is(type, forms[0].type) && !mp_is(type, forms[1].type)) return;
    for (int i = 0; i < 2; i++) {
        struct mp patch = check_get(at, forms[i].field);
        bool chosen = mp_is(type, forms[i].type);
        mem_auto char *sub = mem_printf("%s.expression", forms[i].field);
        if (chosen && patch.type != MP_MAP)
            check_required(c, forms[i].field, forms[i].missing);
        else if (!chosen && patch.type == MP_MAP)
            check_invalid(c, forms[i].field, patch, forms[i].unwanted);
        else if (chosen && expression_is_blank(mp_get(patch, "expression")))
            check_required(c, sub, NULL);
    }
}

/* --- bindings --- */

check_fn check_mutated_operations;
void check_mutated_operations(struct checker *c, const struct check_scope *at)
{
    refuse_deletes(c, "matchResources.resourceRules.operations", at->value);
}

check_fn check_validation_actions;
void check_validation_actions(struct checker *c, const struct check_scope *at)
{
    static const char *const actions[] = {"Deny", "Warn", "Audit"};
    unsigned seen[3] = {0}, i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++)
        for (int n = 0; n < 3; n++) {
            if (!mp_is(it.value, actions[n]) || !seen[n]++) continue;
            mem_auto char *sub = mem_printf("validationActions[%u]", i);
            check_duplicate(c, sub, mp_str(it.value));
        }
    if (seen[0] && seen[1])
        check_invalid(c, "validationActions", at->value,
                      "must not contain both Deny and Warn (repeating the same validation failure "
                      "information in the API response and headers serves no purpose)");
}

check_fn check_param_ref;
void check_param_ref(struct checker *c, const struct check_scope *at)
{
    static const char both[] = "name and selector are mutually exclusive";
    bool named = !check_empty(check_get(at, "name")),
         selected = check_get(at, "selector").type != MP_END;
    if (named && selected) {
        check_forbidden(c, "name", both);
        check_forbidden(c, "selector", both);
    }
    if (!named && !selected) check_required(c, "", "one of name or selector must be specified");
}
