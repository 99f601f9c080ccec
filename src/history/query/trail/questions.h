/* Questions about what people did beside changes, and under other names (history/query/question.h). Both answer page by page,
 * the newest first, and count what the client may not see. */
#ifndef LOGSHIP_HISTORY_QUERY_TRAIL_QUESTIONS_H
#define LOGSHIP_HISTORY_QUERY_TRAIL_QUESTIONS_H

#include "history/query/question.h"

#define CONTINUE_FIELD(next) ((next) ? FIELD_DIGITS("continue", next) : FIELD_TEXT("continue", ""))

/* Who opened shells, forwarded ports and read Secrets. */
int past_access(struct past_question *q, struct past_log *log);
/* What one user did with their own credentials and with those that they obtained (trail_steps.h). */
int past_trail(struct past_question *q, struct past_log *log);

#endif
