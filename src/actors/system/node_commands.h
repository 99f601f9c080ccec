/* Judges the commands of nodes on the leader, immediately before each decision. A command passes the same checks
 * whether it comes from an API request or from a message of the node protocol. This code does no I/O. */
#pragma once

#include "actors/objects/command/decision.h"
#include "actors/system/system.h"

/* Returns whether a command of SENDER_NODE may be decided for this actor. If not, `out` holds the rejection. */
MUST_CHECK bool node_command_is_allowed(struct system *s, const struct actor *a, struct command *c,
                                        struct decision *out);
