/* Replaces the values and the personal data in a capsule's state and log with placeholders (stand_ins.h). It does no
 * I/O.
 *
 * The capsule is read three times. The first pass collects the names of its objects. The second learns the people, the
 * values and the words that stay, so that they are also recognized in earlier data. The third writes the copy. */
#pragma once

#include "history/sandbox/capsule/capsule.h"
#include "history/sandbox/capsule/stand_ins.h"

/* Both lists end with NULL, and are optional. */
struct mask_options {
    const char *const *words; /* Additional words to mask. */
    const char *const *keep;  /* The values to let through (keep.h). */
};
struct mask_report {
    unsigned counts[STAND_IN_CLASSES]; /* The number of distinct texts replaced in each class. */
    const char *unused_keep;           /* A rule of `keep` that matched nothing, or NULL. */
};

/* Returns a masked copy of the capsule. */
struct capsule *capsule_mask(const struct capsule *c, struct mask_options options,
                             struct mask_report *report);
