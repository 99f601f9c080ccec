/* Carries out erasures on the files of one master, or of a backup: the segments of the log, then the
 * keyframes. Each file is replaced as a whole, so it can end at any moment and begin again. What is erased
 * already stays as it is. Blocks for long; any thread, one call at a time.
 *
 * E_BUSY: an entry is in the newest segment (store_roll), or a file is in use. E_FULL: there is no space for a
 * copy of a file. E_CORRUPT: a file is damaged, and stays as it is. */
#ifndef LOGSHIP_HISTORY_ERASURE_CARRY_OUT_H
#define LOGSHIP_HISTORY_ERASURE_CARRY_OUT_H

#include "store/store.h"

/* revisions: of the erasures, ascending. */
int erasures_carry_out(struct store *s, const uint64_t *revisions, size_t count, struct error *err);
int erasures_carry_out_in_keyframes(struct store *s, const uint64_t *revisions, size_t count,
                                    struct error *err);

#endif
