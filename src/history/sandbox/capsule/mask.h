/* Replaces the personal data and credentials in a capsule's state and log with placeholders (stand_ins.h). It does no
 * I/O.
 *
 * The capsule is read twice. The first pass learns who the people are, so that their names are also found in data that
 * was written before they first acted. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_H

#include "history/sandbox/capsule/capsule.h"
#include "history/sandbox/capsule/stand_ins.h"

/* Returns a masked copy of the capsule. `words` is an optional NULL-terminated list of additional words to mask.
 * `counts` receives the number of distinct values replaced in each class. */
struct capsule *capsule_mask(const struct capsule *c, const char *const *words,
                             unsigned counts[STAND_IN_CLASSES]);

#endif
