/* Tracks in which fields of which objects a text occurs, and from when until when. The caller supplies the versions of
 * each object in order. */
#pragma once

#include "history/index/past_event.h"
#include "history/query/search/value_match.h"
#include "proto/record/record.h"

/* An object version, as one change produced it. The parts that the change did not touch are NULL. */
struct searched_version {
    /* The event, which supplies the object's identity, the event type and any condition. */
    const struct event *event;
    const struct doc *body, *status;
    uint64_t revision;
    int64_t time_ms; /* The time of the change, or 0 if it is unknown. */
    struct str who;
};

struct holder { /* An object that has contained the text. */
    char *key;
    const struct kind *kind;
    struct str ns, name;     /* These strings point into `key`. */
    struct occurrence *open; /* The list of this object's occurrences that have not ended. */
};

struct occurrences { /* To initialize this struct, zero it and set up `matcher`. */
    struct value_matcher matcher;
    struct map by_key;
    struct holder **holders;
    size_t holder_count, holder_cap;
    struct occurrence **items; /* All occurrences, in the order in which they started. */
    size_t count, cap;
    struct buf key;
};

void occurrences_add(struct occurrences *all, const struct searched_version *v);
/* Processes a version that is newer than the searched range. It only determines whether the object's open occurrences
 * end or continue, and starts no new ones. */
void occurrences_settle(struct occurrences *all, const struct searched_version *v);
bool occurrences_are_open(struct occurrences *all, const struct event *of);
/* Ends the object's open occurrences at an unknown time. It is used when the object's next version is not known. */
void occurrences_end_open(struct occurrences *all, const struct event *of);
/* Adds all occurrences to `out` as JSON. Those that are still open are reported as present. */
void occurrences_put_json(const struct occurrences *all, struct record_list *out);
void occurrences_free(struct occurrences *all);
