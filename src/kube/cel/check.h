/* The CEL type checker, which resolves the names, types and function overloads of a parsed expression. */
#pragma once

#include "kube/cel/cel.h"
#include "kube/cel/node.h"

/* Checks the tree and annotates it with types and overloads. *locals receives the maximum number of macro variables
 * that are in scope at the same time. Returns E_INVALID with a message in the same format as cel_parse. */
int cel_check(struct arena *memory, const struct cel_environment *env, struct str text,
              struct cel_node *root, unsigned *locals, struct error *err);
