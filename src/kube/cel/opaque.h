/* Types of single libraries. The evaluator only compares them, sizes them and passes them on. */
#ifndef LOGSHIP_KUBE_CEL_OPAQUE_H
#define LOGSHIP_KUBE_CEL_OPAQUE_H

#include "kube/cel/run.h"

/* Two values of the same kind, from CEL_IP on. */
bool cel_opaque_equal(struct cel_value a, struct cel_value b);

bool cel_quantity_equal(const struct cel_quantity *a, const struct cel_quantity *b);
bool cel_url_equal(const struct cel_url *a, const struct cel_url *b);
bool cel_is_semver(struct str text); /* strictly by semver.org */
bool cel_semver_equal(const struct cel_semver *a, const struct cel_semver *b);

#endif
