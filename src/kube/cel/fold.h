/* Evaluates the constant parts of a checked expression once: lists and maps, conversions, and regular
 * expressions. Kubernetes does the same, so these parts cost nothing later. */
#ifndef LOGSHIP_KUBE_CEL_FOLD_H
#define LOGSHIP_KUBE_CEL_FOLD_H

#include "base/error.h"
#include "base/map.h"
#include "kube/cel/node.h"

/* `patterns` gets the compiled regular expressions by their texts; they belong to the arena. `strict`:
 * constants that cannot be read are errors. */
int cel_fold(struct arena *memory, struct str text, bool strict, struct cel_node *root,
             struct map *patterns, struct error *err);

#endif
