/* Constant folding for checked CEL expressions. Constant lists, maps, conversions and regular expressions are evaluated
 * once, at compile time. As in Kubernetes, they then cost nothing at run time. */
#pragma once

#include "base/error.h"
#include "base/map.h"
#include "kube/cel/node.h"

/* Folds the constants in the tree. `patterns` receives the compiled regular expressions, keyed by their text; the arena
 * owns them. If `strict` is set, an invalid constant pattern, duration or timestamp is an error. */
int cel_fold(struct arena *memory, struct str text, bool strict, struct cel_node *root,
             struct map *patterns, struct error *err);
