/* The most that an expression can cost, from the largest sizes that its types allow. */
#ifndef LOGSHIP_KUBE_CEL_ESTIMATE_H
#define LOGSHIP_KUBE_CEL_ESTIMATE_H

#include "kube/cel/cel.h"
#include "kube/cel/node.h"

/* `locals`: how many variables of macros exist at the same time. */
uint64_t cel_estimate(const struct cel_environment *env, const struct cel_node *root,
                      unsigned locals);

#endif
