/* Runs a client's request through admission webhooks and policies (actors/objects/command/review.h), on the master that
 * received it.
 *
 * A request that matches no rule costs only one table lookup. That table is only as current as this master's state, so
 * the leader checks again and returns any command that has skipped a required phase. The request is then restarted. */
#pragma once

#include "actors/objects/command/review.h"
#include "api/server/request.h"

/* The operation and object to admit. The remaining attributes come from the request's route. */
struct admit {
    enum rule_operation operation;
    struct str name;    /* The object's name. It is empty if the name has yet to be generated. */
    struct mp document; /* The request's object, in the same form as review.document. */
    /* For an update, the stored object, with any Secret data still encrypted. */
    struct object *old;
    bool dry_run;
    /* With FRESH_LINEARIZABLE, the review first waits until this master has applied everything that was committed, such
     * as new rules or labels. */
    enum freshness freshness;
};
/* Receives the admitted document, which is valid only during the call. */
typedef void admit_fn(struct request *r, struct mp document);

/* Returns whether an admission rule may match the request in one of these phases. */
bool admit_is_needed(const struct request *r, enum rule_operation operation, unsigned phases);
/* Runs the request through the given phases and then calls `then`. The call is immediate if no rule can match, and
 * happens later otherwise. `then` is not called if the client has disconnected, or if the request is rejected, in which
 * case this function sends the response. */
void admit_request(struct request *r, const struct admit *a, unsigned phases, admit_fn *then);
/* Records the complete user info and the request options, for the phases that the leader runs. `delete_options` holds
 * the DeleteOptions of a deletion, or is MP_END. Only the first call for a request has any effect. */
void admit_describe(struct request *r, struct mp delete_options);
/* Adds to the command the phases that are already complete and, if any remain, the data that admit_describe recorded.
 * It also sets can_restart, so that the leader may return the command for another round of admission. */
void admit_mark_command(const struct request *r, struct command *c);
