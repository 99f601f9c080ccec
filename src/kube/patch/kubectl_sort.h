/* Sorts the elements of a list by their merge keys, as kubectl does before it compares two lists. That sort is not
 * stable, and the order in which it leaves equal keys decides which elements kubectl pairs. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

struct keyed_element {
    struct mp key, value;
};

/* Up to 12 elements, equal keys end up reversed. Beyond that, their order follows from the pivots of Go's quicksort.
 * Its special cases for 50 nearly sorted elements, and for many bad pivots in a row, are not reproduced. */
void kubectl_sort(struct keyed_element *elements, size_t count);
