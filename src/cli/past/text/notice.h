/* Formats the notices of `what-broke --watch` as text and as JSON. It does no I/O. */
#pragma once

#include "client/incidents/tracker.h"

struct time_zone;

/* The maximum number of symptoms in one notice. A lost node can cause hundreds. */
enum { NOTICE_SYMPTOMS_MAX = 10 };

/* Appends lines for people: the paragraph that what-broke shows, or one line if the incident has ended. */
void notice_put_text(const struct time_zone *zone, const struct incident_notice *n, bool colors,
                     struct buf *out);
/* Appends a JSON object without line breaks. With `for_chat`, its `text` is escaped so that names and messages from
 * the cluster cannot become mentions or links in Slack. */
void notice_put_json(const struct time_zone *zone, const struct incident_notice *n, bool for_chat,
                     struct buf *out);
