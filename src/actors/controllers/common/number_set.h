/* An ordered set of non-negative numbers, such as the ordinals of pods. It stores runs of consecutive numbers, so the
 * next gap is found as quickly as the next member. Every operation except clearing takes logarithmic time. */
#pragma once

#include "base/tree.h"

struct number_set { /* A zeroed set is empty. */
    struct tree runs;
    int64_t count;
};

/* Adds the number if `is_member` is set, and otherwise removes it. The number must be less than INT64_MAX. */
void number_set_put(struct number_set *s, int64_t number, bool is_member);
void number_set_clear(struct number_set *s);

bool number_set_has(const struct number_set *s, int64_t number);
/* These functions return the nearest member that is at least `from`, or at most `from`, or -1 if there is none. */
int64_t number_set_ceiling(const struct number_set *s, int64_t from);
int64_t number_set_floor(const struct number_set *s, int64_t from);
/* Returns the lowest number that is at least `from` and is not a member. */
int64_t number_set_gap(const struct number_set *s, int64_t from);
