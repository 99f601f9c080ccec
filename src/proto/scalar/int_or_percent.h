/* Resolves values such as maxUnavailable, which are either a number or a percentage ("25%"). It does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Returns the number, or the percentage of `whole`, which is rounded up if `up` is set and down otherwise. A missing
 * value gives 0. A string that is not a valid percentage gives `whole`; validation rejects such strings. */
int64_t int_or_percent(struct mp v, int64_t whole, bool up);
