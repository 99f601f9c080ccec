/* Replaces the personal data and credentials in a capsule by stand-ins, in its state and in its log. Pure.
 *
 * It reads the capsule twice: first to learn who the people are, so that their names are also found in what was
 * written before they first acted. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_MASK_H

#include "history/sandbox/capsule/capsule.h"
#include "history/sandbox/capsule/stand_ins.h"

/* A new capsule. `words`: more to mask, ended by NULL; may be NULL. `counts`: how many of each class were replaced. */
struct capsule *capsule_mask(const struct capsule *c, const char *const *words,
                             unsigned counts[STAND_IN_CLASSES]);

#endif
