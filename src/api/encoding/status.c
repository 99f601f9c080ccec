#include "api/encoding/status.h"

#include "base/mem.h"
#include "proto/record/record.h"

static const struct {
    int code;
    const char *reason;
} status_reasons[] = {
    {400, "BadRequest"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "NotFound"},
    {405, "MethodNotAllowed"},
    {406, "NotAcceptable"},
    {409, "Conflict"},
    {410, "Expired"},
    {413, "RequestEntityTooLarge"},
    {415, "UnsupportedMediaType"},
    {422, "Invalid"},
    {429, "TooManyRequests"},
    {500, "InternalError"},
    {503, "ServiceUnavailable"},
    {504, "Timeout"},
    {507, "InsufficientStorage"},
};

const char *status_reason(int code)
{
    for (size_t i = 0; i < COUNT_OF(status_reasons); i++)
        if (status_reasons[i].code == code) return status_reasons[i].reason;
    return code >= 500 ? "InternalError" : "";
}

void status_resource(const struct kind_version *v, struct buf *out)
{
    buf_puts(out, v->kind->resource);
    if (v->group[0]) buf_printf(out, ".%s", v->group);
}

void status_put(const struct status *s, struct buf *json)
{
    bool failed = s->code >= 400;
    const char *reason = s->reason || !failed ? s->reason : status_reason(s->code);
    record_list_auto struct record_list causes = {0};
    for (size_t i = 0; s->causes && i < s->causes->count; i++) {
        const struct cause *c = &s->causes->items[i];
        record_list_add_json(&causes, RECORD(OMIT_EMPTY(FIELD_TEXT("reason", c->reason)),
                                             OMIT_EMPTY(FIELD_TEXT("message", c->message)),
                                             OMIT_EMPTY(FIELD_TEXT("field", c->field))));
    }
    bool detailed =
        s->detailed || s->name.n || s->kind || s->uid || causes.count || s->retry_after_s;
    record_write_json(
        json,
        RECORD(FIELD_TEXT("kind", "Status"), FIELD_TEXT("apiVersion", "v1"),
               FIELD_MAP("metadata", OMIT_EMPTY(FIELD_TEXT("continue", s->next))),
               FIELD_TEXT("status", failed ? "Failure" : "Success"),
               OMIT_EMPTY(FIELD_TEXT("message", s->message)),
               OMIT_EMPTY(FIELD_TEXT("reason", reason)),
               FIELD_IF(detailed,
                        FIELD_MAP("details", OMIT_EMPTY(FIELD_TEXT("name", s->name)),
                                  OMIT_EMPTY(FIELD_TEXT("group", s->group)),
                                  OMIT_EMPTY(FIELD_TEXT("kind", s->kind)),
                                  OMIT_EMPTY(FIELD_TEXT("uid", s->uid)),
                                  OMIT_EMPTY(FIELD_LIST("causes", &causes)),
                                  OMIT_EMPTY(FIELD_UINT("retryAfterSeconds", s->retry_after_s)))),
               FIELD_IF(s->code != 200, FIELD_INT("code", s->code)))); /* kubectl would print 200 */
}
