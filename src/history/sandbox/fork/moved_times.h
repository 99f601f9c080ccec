/* Shifts the timestamps in a status forward, so that in a fork, anything that is waiting has waited as long as it had
 * in the original cluster. */
#pragma once

#include "proto/object/doc.h"

/* Returns a new reference to a copy of the status in which every field whose name ends in "Time" is later_s seconds
 * later. */
struct doc *moved_times(const struct doc *status, int64_t later_s);
