/* Shared by the files of this folder. */
#ifndef LOGSHIP_HISTORY_ERASURE_ERASURE_INTERNAL_H
#define LOGSHIP_HISTORY_ERASURE_ERASURE_INTERNAL_H

#include "history/erasure/recorded.h"

/* erase_keyframes.c: the same in all keyframes that are older than these erasures. */
int erase_in_keyframes(struct store *s, const struct recorded_erasure *erasures, size_t count,
                       struct error *err);

#endif
