/* Describes changes in sentences, with when, of what and by whom. It lives as long as one question. */
#ifndef LOGSHIP_MASTER_PAST_DESCRIBER_H
#define LOGSHIP_MASTER_PAST_DESCRIBER_H

#include "master/history/caller_finder.h"
#include "master/past/question.h"
#include "master/past/states/object_states.h"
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
