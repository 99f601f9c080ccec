/* Describes changes in sentences, with when, of what and by whom. It lives as long as one question. */
#ifndef LOGSHIP_HISTORY_QUERY_DESCRIBER_H
#define LOGSHIP_HISTORY_QUERY_DESCRIBER_H

#include "history/query/question.h"
#include "history/query/states/object_states.h"
#include "history/replay/caller_finder.h"
#include "proto/record/record.h"

struct describer {
    struct past_question *q;
    struct past_log *log;
    struct object_states states;
    struct caller_finder callers;
};
struct describer describer_new(struct past_question *q, struct past_log *log);
void describer_free(struct describer *t);

/* May the client know of it? */
bool describer_may_show(const struct describer *t, const struct event *e);
/* The sentence for a change between these states of its object. */
void describer_put_sentence(struct describer *t, const struct past_event *e,
                            const struct object *before, const struct object *after,
                            struct buf *text);
/* Adds the sentence with its moment, its object and its user, and with a "caller" if somebody else used that name. */
void describer_add(struct describer *t, const struct past_event *e, const struct buf *text,
                   struct record_list *list);

#endif
