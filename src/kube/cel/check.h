/* Names, types and functions of a parsed expression. */
#ifndef LOGSHIP_KUBE_CEL_CHECK_H
#define LOGSHIP_KUBE_CEL_CHECK_H

#include "kube/cel/cel.h"
#include "kube/cel/node.h"

/* Completes the tree. *locals: how many variables of macros exist at the same time. E_INVALID: as for
 * cel_parse. */
int cel_check(struct arena *memory, const struct cel_environment *env, struct str text,
              struct cel_node *root, unsigned *locals, struct error *err);

#endif
