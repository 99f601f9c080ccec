/* "Nobody did it" must not be read into an answer when masters do not record it. */
#ifndef LOGSHIP_CLI_PAST_ASK_UNRECORDED_H
#define LOGSHIP_CLI_PAST_ASK_UNRECORDED_H

#include "cli/past/ask/past_cli.h"

/* Says on the standard error output which masters lack which of these words (proto/log/audit_words.h) now. */
void past_cli_say_unrecorded(struct past_cli *p, unsigned words);
/* The same for what the answer has counted, and not named; `things`: "Records of objects". */
void past_cli_say_hidden(struct mp answer, const char *count, const char *things);

#endif
