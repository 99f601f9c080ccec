/* Reads the Events of the audit (proto/log/access_record.h) for questions. */
#ifndef LOGSHIP_HISTORY_QUERY_TRAIL_RECORDED_ACCESS_H
#define LOGSHIP_HISTORY_QUERY_TRAIL_RECORDED_ACCESS_H

#include "history/query/permission_cache.h"
#include "proto/log/access_record.h"
#include "proto/record/record.h"

/* Only the creation counts: whoever may write Events can change them later. */
static inline bool is_audit_event(const struct txn *txn, const struct event *e)
{
    return e->kind == kind_event && e->type == EVENT_CREATED && str_is(txn->user, AUDIT_USER);
}

/* What an Event tells of. That of a read of old Secrets has only a sentence, which may name several: each is an access
 * with the verb ACCESS_PAST. Begins as {body}. */
struct recorded_accesses {
    struct mp body;
    struct access_record access; /* the present one */
    struct str rest;
    bool begun;
};
bool recorded_accesses_next(struct recorded_accesses *it);

/* Commands and selectors are for who may read the Event itself. */
bool may_see_details(struct permission_cache *permissions);
/* Adds what an item of an answer says of the access. */
void access_put_json(const struct access_record *a, struct mp body, bool details,
                     struct record_field first, struct record_list *items);

#endif
