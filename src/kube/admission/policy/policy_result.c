#include "kube/admission/policy/policy_result.h"

#include "base/mem.h"
#include "proto/record/record.h"

enum { ANNOTATION_MAX = 10 * 1024 };

static unsigned code_of(const char *reason)
{
    static const struct {
        const char *reason;
        unsigned code;
    } codes[] = {{.reason = "Unauthorized", .code = 401},
                 {.reason = "Forbidden", .code = 403},
                 {.reason = "RequestEntityTooLarge", .code = 413}};
    for (size_t i = 0; i < COUNT_OF(codes); i++)
        if (strcmp(codes[i].reason, reason) == 0) return codes[i].code;
    return 422;
}

void policy_result_refuse(struct policy_result *r, const char *reason, const char *format, ...)
{
    va_list args;
    if (r->code) return;
    r->code = code_of(reason);
    r->reason = reason;
    va_start(args, format);
    buf_vprintf(&r->message, format, args);
    va_end(args);
}

void policy_result_annotate(struct policy_result *r, struct str policy, struct str key,
                            struct str value)
{
    struct buf whole buf_auto = BUF_INIT;
    if (value.n > ANNOTATION_MAX) value.n = ANNOTATION_MAX;
    buf_printf(&whole, "%.*s/%.*s", STR_ARGS(policy), STR_ARGS(key));
    for (size_t i = 0; i < r->annotations.count; i++)
        if (strcmp(r->annotations.items[i].field, whole.data) == 0 &&
            str_is(value, r->annotations.items[i].message))
            return;
    causes_add(&r->annotations, "", whole.data, "%.*s", STR_ARGS(value));
}

static bool is_first(const struct causes *all, size_t i)
{
    for (size_t k = 0; k < i; k++)
        if (strcmp(all->items[k].field, all->items[i].field) == 0) return false;
    return true;
}

void policy_result_put_annotations(const struct policy_result *r, struct buf *out)
{
    const struct causes *all = &r->annotations;
    record_list_auto struct record_list pairs = {0};
    struct buf failures buf_auto = BUF_INIT;
    for (size_t i = 0; i < all->count; i++) {
        struct buf value buf_auto = BUF_INIT;
        if (!is_first(all, i)) continue;
        for (size_t k = i; k < all->count; k++)
            if (strcmp(all->items[k].field, all->items[i].field) == 0)
                buf_printf(&value, "%s%s", k > i ? ", " : "", all->items[k].message);
        record_list_add_pair(&pairs, str_of(all->items[i].field), FIELD_TEXT(NULL, &value));
    }
    if (r->failures.len) buf_printf(&failures, "[%s]", r->failures.data);
    record_write(
        out, RECORD(FIELD_PAIRS(&pairs),
                    OMIT_EMPTY(FIELD_TEXT("validation.policy.admission.k8s.io/validation_failure",
                                          &failures))));
}

void policy_result_free(struct policy_result *r)
{
    buf_free(&r->message);
    buf_free(&r->failures);
    causes_free(&r->warnings);
    causes_free(&r->annotations);
    *r = (struct policy_result){0};
}
