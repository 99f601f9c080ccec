/* Reads the audit Events that record accesses (proto/log/access_record.h), for use in history queries. */
#pragma once

#include "history/query/permission_cache.h"
#include "proto/log/access_record.h"
#include "proto/record/record.h"

/* Returns whether the event creates an audit Event. Only the creation is trusted, because anyone who may write Events
 * can modify them later. */
static inline bool is_audit_event(const struct txn *txn, const struct event *e)
{
    return e->kind == kind_event && e->type == EVENT_CREATED && str_is(txn->user, AUDIT_USER);
}

/* Iterates over the accesses that one audit Event records. To start, set `body` and zero the rest. The Event for a read
 * of old Secret values has only a message, which may name several Secrets. Each of them becomes an access with the verb
 * ACCESS_PAST. */
struct recorded_accesses {
    struct mp body;
    struct access_record access; /* The current access. */
    struct str rest;
    bool begun;
};
bool recorded_accesses_next(struct recorded_accesses *it);

/* Returns whether the client may see the commands and selectors of accesses. That requires permission to read the audit
 * Events themselves. */
bool may_see_details(struct permission_cache *permissions);
/* Adds the access to `items` as a JSON object that starts with the fields in `first`. */
void access_put_json(const struct access_record *a, struct mp body, bool details,
                     struct record_field first, struct record_list *items);
