#include "proto/object/condition.h"

#include "proto/object/object_fields.h"

struct mp condition_find(struct mp conditions, struct str type)
{
    mp_each(it, conditions)
        if (str_eq(mp_str(mp_get(it.value, "type")), type)) return it.value;
    return (struct mp){0};
}

bool condition_is_true(struct mp conditions, struct str type)
{
    return mp_is(mp_get(condition_find(conditions, type), "status"), "True");
}

void conditions_list_others(struct mp conditions, const char *type, struct record_list *out)
{
    mp_each(it, conditions)
        if (!mp_is(mp_get(it.value, "type"), type))
            record_list_add(out, FIELD_VALUE(NULL, it.value));
}

/* Returns one of a condition's secondary timestamps. It is set to `now_s` if `stamp` names it, and otherwise keeps its
 * old value. */
static struct record_field stamp_field(const char *name, struct mp old, const char *stamp,
                                       int64_t now_s)
{
    if (stamp && !strcmp(stamp, name)) return FIELD_TIME(name, now_s);
    return OMIT_EMPTY(FIELD_TEXT(name, mp_get(old, name)));
}

static void add_condition(struct record_list *list, struct mp old, union condition_texts c,
                          int64_t now_s, const char *stamp)
{
    struct str since = mp_str(mp_get(old, "lastTransitionTime"));
    bool same = since.n && str_eq(mp_str(mp_get(old, "status")), c.status);
    record_list_add(list, RECORD(OMIT_EMPTY(FIELD_TEXT("type", c.type)),
                                 OMIT_EMPTY(FIELD_TEXT("status", c.status)),
                                 stamp_field("lastHeartbeatTime", old, stamp, now_s),
                                 stamp_field("lastProbeTime", old, stamp, now_s),
                                 stamp_field("lastUpdateTime", old, stamp, now_s),
                                 same ? FIELD_TEXT("lastTransitionTime", since)
                                      : FIELD_TIME("lastTransitionTime", now_s),
                                 OMIT_EMPTY(FIELD_TEXT("reason", c.reason)),
                                 OMIT_EMPTY(FIELD_TEXT("message", c.message))));
}

struct doc *status_with_condition(struct doc *status, const char *type, struct str value,
                                  struct str reason, struct str message, int64_t now_s,
                                  const char *stamp)
{
    record_list_auto struct record_list list = {0};
    union condition_texts texts = {.all = {str_of(type), value, reason, message}};
    bool found = false;
    mp_each(it, doc_path(status, "conditions")) {
        if (mp_is(mp_get(it.value, "type"), type)) {
            add_condition(&list, it.value, texts, now_s, stamp);
            found = true;
        } else {
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
        }
    }
    if (!found) add_condition(&list, (struct mp){0}, texts, now_s, stamp);
    return edit_field(status, FIELD_LIST("conditions", &list));
}

struct doc *status_update_condition(struct doc *status, const char *type, struct str value,
                                    struct str reason, struct str message, int64_t now_s)
{
    struct mp old = doc_condition(status, type);
    if (str_eq(mp_str(mp_get(old, "status")), value) &&
        str_eq(mp_str(mp_get(old, "reason")), reason) &&
        str_eq(mp_str(mp_get(old, "message")), message))
        return status;
    struct doc *next = status_with_condition(status, type, value, reason, message, now_s, NULL);
    doc_unref(status);
    return next;
}

struct doc *status_without_condition(struct doc *status, const char *type)
{
    record_list_auto struct record_list list = {0};
    struct mp conditions = doc_path(status, "conditions");
    if (condition_find(conditions, str_of(type)).type == MP_END) return status;
    conditions_list_others(conditions, type, &list);
    return replace_field(status, OMIT_EMPTY(FIELD_LIST("conditions", &list)));
}
