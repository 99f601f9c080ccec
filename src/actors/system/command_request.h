/* Translates between a command and the API request that would do the same, which is what webhooks and policies judge.
 * For a controller, that is the request that Kubernetes' controller sends. Pure. */
#ifndef LOGSHIP_ACTORS_SYSTEM_COMMAND_REQUEST_H
#define LOGSHIP_ACTORS_SYSTEM_COMMAND_REQUEST_H

#include "actors/admission/rule_index.h"

/* False: the command is no write of an object, such as an erasure. */
bool command_request_target(const struct command *c, struct rule_target *out);
/* False: the log's record of the caller is all that there is, and some groups did not fit into it. */
bool command_request_knows_user(const struct command *c);
/* Returns the review, which has neither `old` nor `next` yet. */
struct review *command_request_review(const struct command *c, const struct rule_target *target,
                                      enum review_phase phase);
/* Changes the command as the mutating phase has changed its request. */
void command_request_apply(struct command *c, const struct review *r);

#endif
