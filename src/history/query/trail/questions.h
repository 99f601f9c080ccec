/* History queries (history/query/question.h) about what people did besides changing objects, and what they did under
 * other names. Both queries return pages, newest first, and count the items that the client may not see. */
#pragma once

#include "history/query/question.h"

#define CONTINUE_FIELD(next) ((next) ? FIELD_DIGITS("continue", next) : FIELD_TEXT("continue", ""))

/* Lists who opened shells, forwarded ports and read Secrets. */
int past_access(struct past_question *q, struct past_log *log);
/* Lists what one user did with their own credentials and with the credentials that they obtained (trail_steps.h). */
int past_trail(struct past_question *q, struct past_log *log);
