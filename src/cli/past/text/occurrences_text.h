/* The items of /logship/past/search as text: a row for each field and stretch of time, and the commands that erase
 * them. Pure. */
#ifndef LOGSHIP_CLI_PAST_TEXT_OCCURRENCES_TEXT_H
#define LOGSHIP_CLI_PAST_TEXT_OCCURRENCES_TEXT_H

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

/* `program`: "kubectl" or "logship". */
void occurrences_put(struct mp items, const struct time_zone *zone, const char *program,
                     bool colours, struct buf *out);

#endif
