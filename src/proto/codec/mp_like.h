/* Validates a msgpack value by comparing it with a similar one, which is many times faster than walking it. */
#pragma once

#include "base/str.h"

/* Has the same result as mp_valid for `bytes`. `valid` must satisfy mp_valid. It is fast if the two have the same
 * length and differ only in ASCII text and small integers, as after a change of timestamps, hashes or counters. */
bool mp_valid_like(struct str bytes, struct str valid);
