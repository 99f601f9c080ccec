/* Evaluates the syntax tree of a CEL expression. */
#pragma once

#include "kube/cel/node.h"
#include "kube/cel/run.h"

struct cel_value cel_eval(struct cel_run *run, const struct cel_node *n);
struct cel_value cel_eval_macro(struct cel_run *run, const struct cel_node *n);

/* Returns whether the node is a variable, or a plain field selection or index operation. Such a path costs nothing when
 * it is used as an index or as a branch of `?:`. */
static inline bool cel_is_path(const struct cel_node *n)
{
    return n->op == CEL_OP_VARIABLE || n->op == CEL_OP_LOCAL ||
           ((n->op == CEL_OP_SELECT || n->op == CEL_OP_INDEX) && !n->is_test && !n->optional);
}
