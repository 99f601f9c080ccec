/* A decision is the outcome of evaluating a command: either a rejection, or a list of events for the actor that the
 * command addresses.
 *
 * Rejection messages use the same wording as Kubernetes, because clients compare them. */
#pragma once

#include "actors/objects/command/command.h"

enum { DECISION_EVENTS_MAX = 4 };

struct decision {
    /* If result.http is 400 or higher, the command is rejected and there are no events. */
    struct result result;
    /* The events, which all belong to the deciding actor. They own references to their documents. */
    struct event events[DECISION_EVENTS_MAX];
    /* The number of events. If it is 0 and the command is not rejected, nothing changes. */
    unsigned count;
};

/* Appends an event for this actor and returns it, with the kind, namespace and name filled in. */
struct event *decision_event(struct decision *d, const struct actor *a, enum event_type type);

/* Releases the bodies and statuses that the decision's events refer to. */
void decision_release(struct decision *d);

/* Rejects the command with 409 and a message like `Operation cannot be fulfilled on pods "x": ...`. */
void decision_conflict(struct decision *d, const struct actor *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Rejects the command with 403 and a message like `pods "x" is forbidden: ...`. */
void decision_forbidden(struct decision *d, const struct actor *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Rejects the command with 422 and a message like `Pod "x" is invalid: ...`. */
void decision_invalid(struct decision *d, const struct actor *a, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
