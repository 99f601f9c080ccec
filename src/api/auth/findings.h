/* What users did, gathered for Events (audit.h): a finding for what one user did alike. Both all findings and
 * those of each user are limited, so that nobody hides what others do behind requests of his own. */
#ifndef LOGSHIP_API_AUTH_FINDINGS_H
#define LOGSHIP_API_AUTH_FINDINGS_H

#include "actors/objects/command/command.h"
#include "base/map.h"

enum { FINDINGS_MAX = 1000, FINDINGS_OF_USER_MAX = 50 };

struct finding {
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
struct findings {
    struct map by_key;
    struct map by_user; /* how many each user has */
    unsigned lost;      /* because there were too many */
};

/* Finds or makes one. At the user's limit, all others become one finding, "USER others"; NULL: they get
 * none. Returns NULL if there is no room. */
struct finding *finding_of(struct findings *all, istr user, struct str key, const char *others);
struct finding *finding_known(const struct findings *all, struct str key); /* or NULL */
void finding_drop(struct findings *all, struct finding *f);
/* As map_next; the present one may be dropped. */
struct finding *findings_next(const struct findings *all, size_t *i);
void findings_clear(struct findings *all);

/* Creates an Event in kube-system in the name of the audit, for this request of this caller. Takes over the body. */
struct command *audit_event_command(const struct request_id *request, struct doc *client,
                                    struct doc *body);

#endif
