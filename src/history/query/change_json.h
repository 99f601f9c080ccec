/* A change as people ask for it: who did it, and each field with its old and new value. */
#ifndef LOGSHIP_HISTORY_QUERY_CHANGE_JSON_H
#define LOGSHIP_HISTORY_QUERY_CHANGE_JSON_H

#include "history/index/past_event.h"
#include "history/replay/moment_fields.h"

struct seal_keys;

struct past_change {
    const struct past_event *event;
    struct object *before, *after; /* NULL: it did not exist */
    struct mp caller;              /* caller_finder.h, or MP_END */
};

/* `show_secrets`: else the values of a Secret are "(hidden)". False: no field was changed. */
bool change_put_json(const struct past_change *c, const struct seal_keys *seal_key,
                     bool show_secrets, struct buf *json);
/* Only when, what kind of change, and by whom. */
void change_put_author_json(const struct past_event *e, struct mp caller, struct buf *json);
/* Appends the document without the copy of it that kubectl apply keeps, which shows a Secret's values. */
void change_put_without_copy(struct mp object, struct buf *out);
/* The fields alone, as JSON. The caller frees the list. */
struct record_list changed_fields(struct object *before, struct object *after,
                                  const struct seal_keys *seal_key, bool show_secrets);

struct past_reference { /* points into the object or the event */
    const char *resource;
    struct str api_version, kind, ns, name;
    char uid[UID_TEXT];
};
/* `o` NULL: the log does not go back to its creation, so only the event `e` names it. */
struct past_reference past_reference_of(const struct object *o, const struct event *e);
#define REFERENCE_FIELDS(r)                                                                        \
    FIELD_GROUP(FIELD_TEXT("resource", (r).resource),                                              \
                FIELD_GIVEN_TEXT("apiVersion", (r).api_version),                                   \
                FIELD_GIVEN_TEXT("kind", (r).kind), FIELD_GIVEN_TEXT("namespace", (r).ns),         \
                FIELD_GIVEN_TEXT("name", (r).name), OMIT_EMPTY(FIELD_TEXT("uid", (r).uid)))

#endif
