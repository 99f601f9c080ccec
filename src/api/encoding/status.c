#include "api/encoding/status.h"

#include "base/mem.h"
#include "base/printable.h"
#include "proto/record/record.h"

static const struct {
    int code;
    const char *reason;
} status_reasons[] = {
    {.code = 400, .reason = "BadRequest"},
    {.code = 401, .reason = "Unauthorized"},
    {.code = 403, .reason = "Forbidden"},
    {.code = 404, .reason = "NotFound"},
    {.code = 405, .reason = "MethodNotAllowed"},
    {.code = 406, .reason = "NotAcceptable"},
    {.code = 409, .reason = "Conflict"},
    {.code = 410, .reason = "Expired"},
    {.code = 413, .reason = "RequestEntityTooLarge"},
    {.code = 415, .reason = "UnsupportedMediaType"},
    {.code = 422, .reason = "Invalid"},
    {.code = 429, .reason = "TooManyRequests"},
    {.code = 500, .reason = "InternalError"},
    {.code = 503, .reason = "ServiceUnavailable"},
    {.code = 504, .reason = "Timeout"},
    {.code = 507, .reason = "InsufficientStorage"},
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

void status_put_warning(struct str text, struct buf *headers)
{
    buf_auto struct buf shown = BUF_INIT;
    printable_put(text, &shown); /* Clients drop a warning that contains a control character. */
    buf_puts(headers, "Warning: 299 - ");
    printable_put_quoted(buf_str(&shown), headers);
    buf_puts(headers, "\r\n");
}

/* kubectl prints 'The KIND "NAME" is invalid: FIELD: MESSAGE', so the cause's message must not repeat the kind, name or
 * field. */
static void add_cause_of_message(const char *message, struct record_list *causes)
{
    static const char *const intros[] = {"\" is invalid: ", "\" is forbidden: "};
    const char *quote = message + strcspn(message, " ");
    struct str field = {0};
    quote = quote[0] && quote[1] == '"' ? strchr(quote + 2, '"') : NULL;
    for (size_t i = 0; quote && i < COUNT_OF(intros); i++)
        if (str_starts(str_of(quote), intros[i])) message = quote + strlen(intros[i]);
    size_t word = strcspn(message, " ");
    if (word > 1 && message[word] && message[word - 1] == ':' && message[0] != '[') {
        field = (struct str){message, word - 1};
        message += word + 1;
    }
    record_list_add_json(
        causes, RECORD(FIELD_TEXT("message", message), OMIT_EMPTY(FIELD_TEXT("field", field))));
}

static void add_cause(struct str reason, struct str message, struct str field,
                      struct record_list *causes)
{
    record_list_add_json(causes, RECORD(OMIT_EMPTY(FIELD_TEXT("reason", reason)),
                                        OMIT_EMPTY(FIELD_TEXT("message", message)),
                                        OMIT_EMPTY(FIELD_TEXT("field", field))));
}

struct status_details {
    struct str name, group, kind, uid;
    unsigned retry_after_s;
};

/* Only the known fields of a webhook's details are passed on, so that clients can decode them. */
static struct status_details details_of(const struct status *s, struct record_list *causes)
{
    struct mp d = s->foreign_details;
    if (d.type != MP_MAP) {
        for (size_t i = 0; s->causes && i < s->causes->count; i++) {
            const struct cause *c = &s->causes->items[i];
            add_cause(str_of(c->reason), str_of(c->message), str_of(c->field), causes);
        }
        return (struct status_details){s->name, str_of(s->group), str_of(s->kind), str_of(s->uid),
                                       s->retry_after_s};
    }
    mp_each(it, mp_get(d, "causes"))
        add_cause(mp_str(mp_get(it.value, "reason")), mp_str(mp_get(it.value, "message")),
                  mp_str(mp_get(it.value, "field")), causes);
    return (struct status_details){mp_str(mp_get(d, "name")), mp_str(mp_get(d, "group")),
                                   mp_str(mp_get(d, "kind")), mp_str(mp_get(d, "uid")),
                                   s->retry_after_s};
}

void status_put(const struct status *s, struct buf *json)
{
    bool failed = s->code >= 400;
    const char *reason = s->reason || !failed ? s->reason : status_reason(s->code);
    size_t begin = json->len;
    record_list_auto struct record_list causes = {0};
    struct status_details d = details_of(s, &causes);
    bool invalid = s->code == 422 || str_is(str_of(reason), "Invalid");
    if (invalid && !causes.count && s->message) add_cause_of_message(s->message, &causes);
    bool detailed =
        s->detailed || d.name.n || d.kind.p || d.uid.p || causes.count || d.retry_after_s;
    /* The code is omitted if it is 200, because kubectl would print it. */
    record_write_json(
        json,
        RECORD(FIELD_TEXT("kind", "Status"), FIELD_TEXT("apiVersion", "v1"),
               FIELD_MAP("metadata", OMIT_EMPTY(FIELD_TEXT("continue", s->next))),
               FIELD_TEXT("status", failed ? "Failure" : "Success"),
               OMIT_EMPTY(FIELD_TEXT("message", s->message)),
               OMIT_EMPTY(FIELD_TEXT("reason", reason)),
               FIELD_IF(detailed,
                        FIELD_MAP("details", OMIT_EMPTY(FIELD_TEXT("name", d.name)),
                                  OMIT_EMPTY(FIELD_TEXT("group", d.group)),
                                  OMIT_EMPTY(FIELD_TEXT("kind", d.kind)),
                                  OMIT_EMPTY(FIELD_TEXT("uid", d.uid)),
                                  OMIT_EMPTY(FIELD_LIST("causes", &causes)),
                                  OMIT_EMPTY(FIELD_UINT("retryAfterSeconds", d.retry_after_s)))),
               FIELD_IF(s->code != 200, FIELD_INT("code", s->code))));
    /* A message may quote bytes that are not valid UTF-8. */
    printable_escape(json, begin, PRINTABLE_JSON);
}
