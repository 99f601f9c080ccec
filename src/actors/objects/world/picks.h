/* Some events of one entry, decoded and ready to be folded. Any thread can read them. */
#ifndef LOGSHIP_ACTORS_OBJECTS_WORLD_PICKS_H
#define LOGSHIP_ACTORS_OBJECTS_WORLD_PICKS_H

#include "proto/log/event.h"

struct pick {
    uint64_t revision;
    struct event event; /* has references to its documents; its texts are in the entry's bytes */
};

struct picks {
    struct entry_head head;
    struct pick *items;
    size_t count, cap;
};

typedef bool picks_chosen_fn(const void *ctx, uint64_t revision);
/* The bytes must stay until the result is freed. Errors are those of entry_find. */
int picks_read(struct picks **out, struct str entry, picks_chosen_fn *chosen, const void *ctx,
               struct error *err);
void picks_free(struct picks *p);

#endif
