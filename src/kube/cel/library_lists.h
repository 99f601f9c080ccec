/* The CEL list functions that operators and macros also use. */
#pragma once

#include "kube/cel/function.h"

/* Concatenates two lists, a + b. If `a` has the list type set, only items that it lacks are added. If it has the list
 * type map, items of `b` replace those with the same keys. */
struct cel_value cel_list_add(CEL_CALL);
/* Returns `list` sorted by `keys`, a list of the same length that holds the sort key of each item. */
struct cel_value cel_sort(struct cel_run *run, struct cel_value list, struct cel_value keys);
