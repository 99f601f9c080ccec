/* Events of the log that outlive its cursor, with what is known of who caused them. */
#ifndef LOGSHIP_HISTORY_INDEX_PAST_EVENT_H
#define LOGSHIP_HISTORY_INDEX_PAST_EVENT_H

#include "proto/log/event.h"

struct past_event {
    struct event event; /* its texts point into `texts` */
    struct txn txn;     /* without the caller's document: caller_finder.h finds it */
    uint64_t revision;
    int64_t time_ms;
    char *texts;
};
struct past_events { /* in the order of their revisions */
    struct past_event *items;
    size_t count, cap;
};

void past_events_add(struct past_events *list, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e); /* copies */
/* Appends an event of another list, which is empty then. */
void past_events_move(struct past_events *list, struct past_event *e);
void past_events_clear(struct past_events *list); /* also frees the memory */

#endif
