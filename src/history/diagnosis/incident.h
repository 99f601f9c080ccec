/* Questions about incidents: what is wrong, and which change did it. They are answered like those of
 * history/query/question.h, in three steps, a folder each: the `scene` is read, its `troubles` are found, and their
 * `causes` are ranked. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_INCIDENT_H
#define LOGSHIP_HISTORY_DIAGNOSIS_INCIDENT_H

#include "history/query/question.h"

int incident_what_broke(struct past_question *q, struct past_log *log);
/* Of one Service, or of all. */
int incident_outages(struct past_question *q, struct past_log *log);

#endif
