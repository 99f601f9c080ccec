/* Opaque CEL types, such as IP addresses, quantities and URLs, each of which belongs to one library. The evaluator only
 * compares their values, measures them and passes them on. */
#pragma once

#include "kube/cel/run.h"

/* Returns whether two values are equal. Both must have the same opaque kind (CEL_IP or a later one). */
bool cel_opaque_equal(struct cel_value a, struct cel_value b);

bool cel_quantity_equal(const struct cel_quantity *a, const struct cel_quantity *b);
bool cel_url_equal(const struct cel_url *a, const struct cel_url *b);
/* Returns whether the text is a valid version by the strict rules of semver.org. */
bool cel_is_semver(struct str text);
bool cel_semver_equal(const struct cel_semver *a, const struct cel_semver *b);

/* These functions return the value that the text spells, or an error. A version points into the text. */
struct cel_value cel_quantity_of(struct cel_run *run, struct str text);
struct cel_value cel_semver_of(struct cel_run *run, struct str text);
