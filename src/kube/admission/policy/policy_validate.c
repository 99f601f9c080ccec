#include "base/text_file.h"
#include "kube/admission/policy/policy_internal.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

enum { MESSAGE_MAX = 5120, FAILURES_MAX = 50 };

/* The state of one evaluation of a policy for one binding. */
struct validation {
    const struct policy *policy;
    const struct policy_binding *binding;
    struct policy_run run;
    struct policy_result *result;
};

/* Records a failed validation as a JSON object, for the Audit action. */
static void note_failure(struct validation *v, unsigned index, struct str message)
{
    if (v->result->failure_count++ >= FAILURES_MAX) return;
    if (v->result->failures.len) buf_putc(&v->result->failures, ',');
    record_write_json(&v->result->failures,
                      RECORD(FIELD_TEXT("message", message), FIELD_TEXT("policy", v->policy->name),
                             FIELD_TEXT("binding", v->binding->name),
                             FIELD_INT("expressionIndex", index),
                             FIELD_VALUE("validationActions", v->binding->actions)));
}

static void refuse(struct validation *v, const char *reason, struct str message)
{
    policy_refuse_validation(v->policy, v->binding, reason, message, v->result);
}

/* Handles a failed validation according to the binding's validationActions. */
static void act(struct validation *v, unsigned index, const char *reason, struct str message)
{
    mp_each(it, v->binding->actions) {
        if (mp_is(it.value, "Deny")) refuse(v, reason, message);
        if (mp_is(it.value, "Audit")) note_failure(v, index, message);
        if (mp_is(it.value, "Warn"))
            causes_add(&v->result->warnings, "", "",
                       "Validation failed for ValidatingAdmissionPolicy '%.*s' with binding "
                       "'%.*s': %.*s",
                       STR_ARGS(v->policy->name), STR_ARGS(v->binding->name), STR_ARGS(message));
    }
}

/* Handles an expression that could not be evaluated. It counts as a failed validation unless failurePolicy is
 * Ignore. */
static void fail(struct validation *v, unsigned index, const struct buf *why)
{
    if (!v->policy->ignores_errors) act(v, index, "Invalid", buf_str(why));
}

/* Appends the result of the rule's messageExpression, or nothing if it gives no usable message. If the cost budget is
 * used up, appends that error instead and returns E_TOOBIG. */
static int put_computed(struct validation *v, const struct policy_validation *rule, struct buf *out)
{
    struct cel_value text;
    struct buf wrong buf_auto = BUF_INIT;
    if (!rule->message_expression.text.n) return 0;
    int rc = policy_run_expression(&v->run, &rule->message_expression, &text, &wrong);
    if (rc == E_TOOBIG) buf_printf(out, "failed messageExpression: %s", wrong.data);
    if (rc || text.kind != CEL_STRING) return rc == E_TOOBIG ? rc : 0;
    struct str s = text_trim(text.s);
    if (s.n && s.n <= MESSAGE_MAX && !memchr(s.p, '\n', s.n)) buf_append(out, s.p, s.n);
    return 0;
}

static void report(struct validation *v, unsigned index, const struct policy_validation *rule)
{
    struct buf message buf_auto = BUF_INIT;
    if (put_computed(v, rule, &message)) {
        fail(v, index, &message);
        return;
    }
    struct str own = text_trim(rule->message), condition = text_trim(rule->condition.text);
    if (!message.len && own.n) buf_append(&message, own.p, own.n);
    if (!message.len) buf_printf(&message, "failed expression: %.*s", STR_ARGS(condition));
    act(v, index, rule->reason, buf_str(&message));
}

static void check_rules(struct validation *v)
{
    for (unsigned i = 0; i < v->policy->validation_count; i++) {
        const struct policy_validation *rule = &v->policy->validations[i];
        struct buf wrong buf_auto = BUF_INIT;
        struct cel_value result;
        int rc = policy_run_expression(&v->run, &rule->condition, &result, &wrong);
        if (rc)
            fail(v, i, &wrong);
        else if (!cel_is_true(result))
            report(v, i, rule);
        if (rc == E_TOOBIG) return;
    }
}

/* Evaluates the audit annotations and adds them to the result. An error denies the request unless failurePolicy is
 * Ignore, and a value that is neither a string nor null always denies it. The binding's validationActions do not
 * apply. */
static void annotate(struct validation *v)
{
    for (unsigned i = 0; i < v->policy->annotation_count; i++) {
        const struct policy_annotation *a = &v->policy->annotations[i];
        struct buf wrong buf_auto = BUF_INIT;
        struct cel_value value;
        int rc = policy_run_expression(&v->run, &a->value, &value, &wrong);
        if (!rc && value.kind != CEL_STRING && value.kind != CEL_NULL)
            buf_printf(&wrong,
                       "valueExpression '%.*s' resulted in unsupported return type: %s. Return "
                       "type must be either string or null.",
                       STR_ARGS(a->value.text), cel_kind_name(value.kind));
        if (wrong.len && (!rc || !v->policy->ignores_errors)) refuse(v, "Invalid", buf_str(&wrong));
        if (wrong.len || value.kind != CEL_STRING) continue;
        struct str text = text_trim(value.s);
        if (text.n) policy_result_annotate(v->result, v->policy->name, a->key, text);
    }
}

void policy_validate(const struct policy *p, const struct policy_binding *b,
                     const struct policy_input *in, struct policy_result *result)
{
    struct validation v = {.policy = p, .binding = b, .result = result};
    struct buf wrong buf_auto = BUF_INIT;
    enum match_result match = match_conditions_explain(p->conditions, in, &wrong);
    if (match == MATCH_ERROR) fail(&v, 0, &wrong);
    if (match != MATCH_YES) return;
    policy_run_begin(&v.run, p, in);
    check_rules(&v);
    policy_run_end(&v.run);
    if (!p->annotation_count) return;
    policy_run_begin(&v.run, p, in); /* The audit annotations have a separate cost budget. */
    annotate(&v);
    policy_run_end(&v.run);
}
