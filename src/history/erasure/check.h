/* Whether what was erased in a log was erased by a request that the log holds. */
#ifndef LOGSHIP_HISTORY_ERASURE_CHECK_H
#define LOGSHIP_HISTORY_ERASURE_CHECK_H

#include "store/store.h"

/* Reads the whole log. Reports each erasure, and as damage every entry that lacks values without one. `is_copy`: a
 * backup, which may have been made while values were being erased. 0 or E_CORRUPT. */
int erasures_check(struct store *s, bool is_copy, store_report_fn *report, void *ctx,
                   struct error *err);

#endif
