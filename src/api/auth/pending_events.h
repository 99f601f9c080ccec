/* What users did, gathered for Events (access_events.h): a finding for what one user did alike. Both all findings and
 * those of each user are limited, so that nobody hides what others do behind requests of his own. */
#ifndef LOGSHIP_API_AUTH_PENDING_EVENTS_H
#define LOGSHIP_API_AUTH_PENDING_EVENTS_H

#include "actors/objects/command/command.h"
#include "base/map.h"

enum { PENDING_EVENTS_MAX = 1000, PENDING_EVENTS_OF_USER_MAX = 50 };

struct pending_event {
    char *key; /* also the text of the Event */
    const char *reason, *type;
    istr user;
    bool is_others; /* all that is beyond the user's limit */
    unsigned count; /* since the last Event */
    int64_t first_s, last_s;
    uint64_t quiet_until_ms;
    struct buf details;        /* one for each time, as far as they fit */
    struct request_id request; /* the last one */
    struct doc *client;
    struct doc *about; /* fields of the Event instead of the usual ones, or NULL */
};

/* Zeroed: none. */
struct pending_events {
    struct map by_key;
    struct map by_user; /* how many each user has */
    unsigned lost;      /* because there were too many */
};

/* Finds or makes one. At the user's limit, all others become one finding, "USER others"; NULL: they get
 * none. Returns NULL if there is no room. */
struct pending_event *pending_event_of(struct pending_events *all, istr user, struct str key,
                                       const char *others);
struct pending_event *pending_event_known(const struct pending_events *all,
                                          struct str key); /* or NULL */
void pending_event_drop(struct pending_events *all, struct pending_event *f);
/* As map_next; the present one may be dropped. */
struct pending_event *pending_events_next(const struct pending_events *all, size_t *i);
void pending_events_clear(struct pending_events *all);

/* Creates an Event in kube-system in the name of the audit, for this request of this caller. Takes over the body. */
struct command *access_event_command(const struct request_id *request, struct doc *client,
                                     struct doc *body);

#endif
