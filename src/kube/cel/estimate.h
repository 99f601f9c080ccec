/* Estimates the worst-case cost of a CEL expression from the maximum sizes that its types allow. */
#pragma once

#include "kube/cel/cel.h"
#include "kube/cel/node.h"

/* Returns the worst-case cost of a checked expression. `locals` is the maximum number of macro variables that are in
 * scope at the same time. */
uint64_t cel_estimate(const struct cel_environment *env, const struct cel_node *root,
                      unsigned locals);
