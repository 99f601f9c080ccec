#include "actors/controllers/gateway/gateway_internal.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"

void conditions_add(struct gateway_conditions *c, const char *type, const char *good,
                    const struct gateway_fault *fault)
{
    const char *status = fault->reason ? "False" : "True";
    struct mp old = condition_find(c->old, str_of(type));
    struct str since = mp_str(mp_get(old, "lastTransitionTime"));
    bool same = mp_is(mp_get(old, "status"), status) && since.n;
    buf_auto struct buf message = BUF_INIT;
    buf_puts(&message, fault->text ? fault->text : "");
    if (fault->subject.n) buf_printf(&message, " %.*s", STR_ARGS(fault->subject));
    record_list_add(&c->list, RECORD(FIELD_TEXT("type", type), FIELD_TEXT("status", status),
                                     FIELD_TEXT("reason", fault->reason ? fault->reason : good),
                                     FIELD_TEXT("message", &message),
                                     FIELD_INT("observedGeneration", object_generation(c->object)),
                                     same ? FIELD_TEXT("lastTransitionTime", since)
                                          : FIELD_TIME("lastTransitionTime", c->now_s)));
}
