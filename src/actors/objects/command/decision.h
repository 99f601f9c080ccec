/* Decisions: what a command leads to. Either a refusal, or events of the actor that the command is
 * for.
 *
 * The refusals here use Kubernetes' words: clients compare them. */
#ifndef LOGSHIP_ACTORS_OBJECTS_COMMAND_DECISION_H
#define LOGSHIP_ACTORS_OBJECTS_COMMAND_DECISION_H

#include "actors/objects/command/command.h"

enum { DECISION_EVENTS_MAX = 4 };

struct decision {
    struct result result; /* http >= 400: refused, no events */
    struct event
        events[DECISION_EVENTS_MAX]; /* all of the actor itself; they own their documents */
    unsigned count;                  /* 0 and not refused: nothing changes */
};

/* Adds an event of this actor, with kind, namespace and name filled in. */
struct event *decision_event(struct decision *d, const struct actor *a, enum event_type type);

/* Releases the bodies and statuses that the decision's events refer to. */
void decision_release(struct decision *d);

/* 409: Operation cannot be fulfilled on pods "x": ... */
void decision_conflict(struct decision *d, const struct actor *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* 403: pods "x" is forbidden: ... */
void decision_forbidden(struct decision *d, const struct actor *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* 422: Pod "x" is invalid: ... */
void decision_invalid(struct decision *d, const struct actor *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
