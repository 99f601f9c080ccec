/* Describes changes as sentences, together with their time, object and user. A describer lives for one query. */
#pragma once

#include "history/query/question.h"
#include "history/query/states/object_states.h"
#include "history/replay/caller_finder.h"
#include "proto/record/record.h"

struct describer {
    struct past_question *q;
    struct past_log *log;
    struct object_states states;
    struct caller_finder callers;
    struct release_finder *releases; /* The releases that this query has found, or NULL. */
};
struct describer describer_new(struct past_question *q, struct past_log *log);
void describer_free(struct describer *t);

/* Returns whether the client is allowed to see this event. */
bool describer_may_show(const struct describer *t, const struct event *e);
/* Appends the sentence that describes a change, given the object before and after it. */
void describer_put_sentence(struct describer *t, const struct past_event *e,
                            const struct object *before, const struct object *after,
                            struct buf *text);
/* Adds a record to `list` with the sentence and the change's revision, time, object and user. The record also has a
 * "caller" if someone impersonated that user. */
void describer_add(struct describer *t, const struct past_event *e, const struct buf *text,
                   struct record_list *list);
/* Adds the same record with a "release" that has these pairs (release.h), if there are any. */
void describer_add_released(struct describer *t, const struct past_event *e, const struct buf *text,
                            const struct record_list *release, struct record_list *list);
