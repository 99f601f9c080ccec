/* Translates between a command and the equivalent API request, which is what admission webhooks and policies evaluate.
 * For a controller's command, it is the request that the corresponding Kubernetes controller would send. This code does
 * no I/O. */
#pragma once

#include "actors/admission/rule_index.h"

/* Fills in the kind, subresource and operation of the equivalent request. Returns false if the command does not write
 * an object, as with an erasure. */
bool command_request_target(const struct command *c, struct rule_target *out);
/* Returns whether all groups of the command's user are known. They are not if the only source is the caller's record
 * for the log, and its list of groups was truncated. */
bool command_request_knows_user(const struct command *c);
/* Returns a new review of the command for one phase. Its `old` and `next` objects are not set yet. */
struct review *command_request_review(const struct command *c, const struct rule_target *target,
                                      enum review_phase phase);
/* Applies to the command the changes that the mutating phase made to its request. */
void command_request_apply(struct command *c, const struct review *r);
