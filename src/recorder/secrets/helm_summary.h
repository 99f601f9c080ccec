/* Reduces one of Helm's records to what `helm list` and `helm history` show. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Appends the new value of the record's data.release, which has no values, notes, manifests, hooks or files of the
 * chart. Returns false if the record cannot be decoded. */
MUST_CHECK bool helm_summary_put(struct mp record, bool is_secret, struct buf *out);
