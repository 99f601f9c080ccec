/* The times in a status, later by a span: what waits since a time waits as long as it did in the original. */
#ifndef LOGSHIP_HISTORY_SANDBOX_FORK_MOVED_TIMES_H
#define LOGSHIP_HISTORY_SANDBOX_FORK_MOVED_TIMES_H

#include "proto/object/doc.h"

/* All fields whose names end with Time; a new reference. */
struct doc *moved_times(const struct doc *status, int64_t later_s);

#endif
