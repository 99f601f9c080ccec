/* Counts how often each key occurs, for indexes that only need to know whether some object has a key. */
#pragma once

#include "base/map.h"
#include "base/str.h"

struct tally { /* A zeroed tally is empty. */
    struct map counts;
};

/* Adds `sign`, which is 1 or -1, to the count of the key. The key is copied. */
void tally_add(struct tally *t, struct str key, int sign);
unsigned tally_get(const struct tally *t, struct str key);
void tally_clear(struct tally *t);
