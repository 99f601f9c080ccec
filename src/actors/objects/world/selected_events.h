/* Some events of one entry, decoded and ready to be folded. Any thread can read them. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_SELECTED_EVENTS_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_SELECTED_EVENTS_H

#include "proto/log/event.h"

struct selected_event {
    uint64_t revision;
    struct event event; /* has references to its documents; its texts are in the entry's bytes */
};

struct selected_events {
    struct entry_head head;
    struct selected_event *items;
    size_t count, cap;
};

typedef bool event_filter_fn(const void *ctx, uint64_t revision);
/* The bytes must stay until the result is freed. Errors are those of entry_find. */
int selected_events_read(struct selected_events **out, struct str entry, event_filter_fn *chosen,
                         const void *ctx, struct error *err);
void selected_events_free(struct selected_events *p);

#endif
