/* Verifies that every value that is missing from a log was removed by an erasure that the log records. */
#pragma once

#include "store/store.h"

/* Reads the whole log and reports each erasure. Every entry that lacks values without a matching erasure is reported as
 * damage, unless a restore cut off the erasure or `is_copy` is set. `is_copy` means that the store is a backup, which
 * may have been taken while values were being erased. Returns E_CORRUPT if there is damage. */
int erasures_check(struct store *s, bool is_copy, store_report_fn *report, void *ctx,
                   struct error *err);
