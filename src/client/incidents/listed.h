/* Groups the items of a response of /logship/past/what-broke by incident, for the tracker. It does no I/O. */
#pragma once

#include "proto/codec/mp.h"

enum symptom_urgency {
    URGENCY_MINOR,
    URGENCY_FAMILIAR, /* The problem is recurring or chronic. */
    URGENCY_NEW,
    URGENCY_OUTAGE, /* The problem is new, and something no longer serves. */
};

struct listed_symptom {
    struct mp item;
    char *key;          /* It identifies this occurrence of the problem. */
    struct str problem; /* The start of the key, which all occurrences share. */
    enum symptom_urgency urgency;
    bool ongoing;
    bool paused; /* It has ended, but its container is expected to crash again. */
    int64_t lasted_ms, ended_ms;
};

struct listed_incident {
    char *id;
    struct listed_symptom *items;
    size_t count, cap;
    /* The tracker notes here whether it knows the incident, and whether it has yet to report its end. */
    bool is_tracked, is_open;
    bool is_known_outage; /* A message has called it an outage, and that is still news. */
};

struct listed_incidents {
    struct listed_incident *items;
    size_t count, cap;
};

/* Reads the response, which must outlive the result. Intended changes are left out. */
void listed_incidents_read(struct mp answer, struct listed_incidents *all);
void listed_incidents_free(struct listed_incidents *all);
/* Items of older masters have no pattern or severity, and count as URGENCY_NEW unless they are minor. */
enum symptom_urgency listed_urgency(struct mp item);
struct str listed_problem_of_key(struct str key);
/* Returns the time at this path as Unix milliseconds, or 0. */
int64_t listed_time_ms(struct mp item, const char *path);
/* Returns the gap in a response that keeps a recorder from seeing any change at present, or MP_END. */
struct mp listed_open_gap(struct mp answer);
/* Returns the response, unless it has such a gap. Its symptoms are then out of date, and silence would suggest that all
 * is well, so the result is an incomplete response in `scratch` whose only symptom is the gap. */
struct mp listed_unless_cut_off(struct mp answer, int64_t now_ms, struct buf *scratch);
