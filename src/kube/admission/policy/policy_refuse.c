/* Formats denials, which validating and mutating policies word differently. */
#include "kube/admission/policy/policy_internal.h"

void policy_refuse_validation(const struct policy *p, const struct policy_binding *b,
                              const char *reason, struct str why, struct policy_result *result)
{
    struct buf binding buf_auto = BUF_INIT;
    buf_puts(&binding, "");
    if (b) buf_printf(&binding, " with binding '%.*s'", STR_ARGS(b->name));
    policy_result_refuse(result, reason, "ValidatingAdmissionPolicy '%.*s'%s denied request: %.*s",
                         STR_ARGS(p->name), binding.data, STR_ARGS(why));
}

void policy_refuse_mutation(const struct policy *p, const struct policy_binding *b,
                            const char *reason, struct str why, struct policy_result *result)
{
    if (result->code) return;
    if (b)
        policy_result_refuse(result, reason,
                             "policy '%.*s' with binding '%.*s' denied request: %.*s",
                             STR_ARGS(p->name), STR_ARGS(b->name), STR_ARGS(why));
    else
        policy_result_refuse(result, reason, "policy \"%.*s\" denied request: %.*s",
                             STR_ARGS(p->name), STR_ARGS(why));
    result->code = 403; /* A mutating policy denies with 403, whatever the reason is. */
    result->is_whole = true;
}

void policy_misconfigured(const struct policy *p, const struct policy_binding *b, const char *why,
                          struct policy_result *result)
{
    struct buf message buf_auto = BUF_INIT;
    if (p->ignores_errors) return;
    buf_printf(&message, "failed to configure %s: %s", b ? "binding" : "policy", why);
    if (p->is_mutating)
        policy_refuse_mutation(p, b, "Forbidden", buf_str(&message), result);
    else
        policy_refuse_validation(p, b, "Invalid", buf_str(&message), result);
}
