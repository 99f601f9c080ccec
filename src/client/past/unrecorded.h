/* Warnings that a result may be incomplete. Without them, a user could conclude that nobody performed an action when
 * the masters just did not record it. */
#pragma once

#include "client/past/past_cli.h"

/* Prints a warning to stderr that names the masters whose current --audit option lacks any of these `words`
 * (proto/log/audit_words.h). */
void past_cli_warn_unrecorded(struct past_cli *p, unsigned words);
/* Prints to stderr how many items the response omits because the user may not read them. `count` is the name of the
 * field with that number, and `things` starts the message, such as "Records of objects". */
void past_cli_warn_hidden(struct mp answer, const char *count, const char *things);
