/* Functions of lists that operators and macros use, too. */
#ifndef LOGSHIP_KUBE_CEL_LIBRARY_LISTS_H
#define LOGSHIP_KUBE_CEL_LIBRARY_LISTS_H

#include "kube/cel/function.h"

/* a + b. A list of type set gets only what it does not have; in one of type map, items of b replace
 * those with the same keys. */
struct cel_value cel_list_add(CEL_CALL);
/* The list in the order of its keys, another list of the same length. */
struct cel_value cel_sort(struct cel_run *run, struct cel_value list, struct cel_value keys);

#endif
