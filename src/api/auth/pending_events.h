/* Aggregates user actions before they are written as Events (access_events.h). Identical actions by one user share one
 * pending event. The number of pending events is limited both in total and per user, so that nobody can hide the
 * actions of others behind a flood of their own requests. */
#pragma once

#include "actors/objects/command/command.h"
#include "base/map.h"

enum { PENDING_EVENTS_MAX = 1000, PENDING_EVENTS_OF_USER_MAX = 50 };

struct pending_event {
    char *key; /* Identifies the action, and is also the Event's message. */
    const char *reason, *type;
    istr user;
    bool is_others; /* This is the catch-all event for everything beyond the user's limit. */
    unsigned count; /* The number of occurrences since the last Event was written. */
    int64_t first_s, last_s;
    uint64_t quiet_until_ms;
    bool has_repeated; /* An Event has already reported that this rejected request repeats. */
    /* The text that follows the key in the Event's message. It lists one detail per occurrence, for as many as fit. For
     * an authorization denial, it describes only the latest one. */
    struct buf details;
    struct request_id request; /* The ID of the most recent request. */
    struct doc *client;
    /* Fields that replace the Event's default metadata and involvedObject, or NULL. */
    struct doc *about;
};

/* The set of pending events. A zeroed struct is an empty set. */
struct pending_events {
    struct map by_key;
    struct map by_user; /* Maps each user to the number of that user's pending events. */
    /* The number of actions that were dropped because a limit was reached. The next Event reports it and resets it. */
    unsigned lost;
};

/* Finds or creates the pending event for `key`. Once the user has reached the per-user limit, it returns one catch-all
 * event instead, whose key is the user name followed by `others`. Returns NULL if the set is full, or if the user is at
 * the limit and `others` is NULL. */
struct pending_event *pending_event_of(struct pending_events *all, istr user, struct str key,
                                       const char *others);
/* Returns the pending event for `key`, or NULL. */
struct pending_event *pending_event_known(const struct pending_events *all, struct str key);
void pending_event_drop(struct pending_events *all, struct pending_event *f);
/* Iterates over the set like map_next. The current event may be dropped during the iteration. */
struct pending_event *pending_events_next(const struct pending_events *all, size_t *i);
void pending_events_clear(struct pending_events *all);

/* Returns a command that creates an Event in kube-system as the audit user, attributed to this request and caller.
 * Takes ownership of `body`. */
struct command *access_event_command(const struct request_id *request, struct doc *client,
                                     struct doc *body);
