#include "api/encoding/refusal_cause.h"

/* Masters up to version 0.3.0 send no codes, so a client searches their message for `older_wording` instead. */
static const struct {
    const char *code, *older_wording;
} refusal_causes[] = {
    [REFUSAL_OBJECT_NOT_IN_HISTORY] = {.code = "ObjectNotInHistory", .older_wording = "up to then"},
    [REFUSAL_NAMESPACE_NOT_IN_HISTORY] = {.code = "NamespaceNotInHistory",
                                          .older_wording = "namespace"},
    [REFUSAL_DROPPED_BY_RETENTION] = {.code = "DroppedByRetention",
                                      .older_wording = "is not kept (--keep-past "},
    [REFUSAL_GENERATING_KEY] = {.code = "GeneratingKey",
                                .older_wording = "this master is still generating a key"},
    [REFUSAL_VERSION_TOO_LARGE] = {.code = "ResourceVersionTooLarge",
                                   .older_wording = "Too large resource version"},
};

void refusal_cause_add(struct causes *list, enum refusal_cause cause)
{
    if (cause) causes_add(list, refusal_causes[cause].code, "", "%s", "");
}

bool refusal_has_cause(struct mp body, enum refusal_cause cause)
{
    struct mp given = mp_path(body, "details.causes");
    mp_each(it, given)
        if (mp_is(mp_get(it.value, "reason"), refusal_causes[cause].code)) return true;
    struct str message = mp_str(mp_get(body, "message"));
    const char *wording = refusal_causes[cause].older_wording;
    return given.type != MP_ARRAY && message.n &&
           memmem(message.p, message.n, wording, strlen(wording));
}
