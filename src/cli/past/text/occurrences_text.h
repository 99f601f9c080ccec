/* Formats the results of /logship/past/search as text: one row for each field and period in which the text occurred,
 * followed by the commands that erase it. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

struct time_zone;

/* `program` is the name to use in the printed commands, "kubectl" or "logship". */
void occurrences_put(struct mp items, const struct time_zone *zone, const char *program,
                     bool colours, struct buf *out);
