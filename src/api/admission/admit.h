/* Admission of a client's request by webhooks and policies (actors/objects/command/review.h), on the master that was asked.
 *
 * A request that no rule matches pays one look into a table. That table is as current as this master's state, so the
 * leader checks again, and returns a command that lacks a phase; the request then begins again. */
#ifndef LOGSHIP_API_ADMISSION_ADMIT_H
#define LOGSHIP_API_ADMISSION_ADMIT_H

#include "actors/objects/command/review.h"
#include "api/server/request.h"

/* What a request asks for. The route says the rest. */
struct admit {
    enum rule_operation operation;
    struct str name;    /* empty until it is generated */
    struct mp document; /* as review.document */
    struct object *old; /* the stored object of an update, sealed */
    bool dry_run;
    /* FRESH_LINEARIZABLE: the review first waits for all that was committed, such as new rules or labels. */
    enum freshness freshness;
};
/* Gets the admitted document, which lives until it returns. */
typedef void admit_fn(struct request *r, struct mp document);

/* Whether a rule may match the request in one of these phases. */
bool admit_is_needed(const struct request *r, enum rule_operation operation, unsigned phases);
/* Takes the request through the phases, and calls `then`: at once if no rule can match, else later. It is not called
 * if the request is refused, which is answered here, or if the client has left. */
void admit_request(struct request *r, const struct admit *a, unsigned phases, admit_fn *then);
/* Records the whole user and the options, for the phases that the leader completes. `delete_options` are those of a
 * deletion, or MP_END. Only the first call counts. */
void admit_describe(struct request *r, struct mp delete_options);
/* Tells the leader how far the command has been admitted, and what admit_describe has recorded. */
void admit_mark_command(const struct request *r, struct command *c);

#endif
