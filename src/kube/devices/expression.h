/* The CEL expressions that select devices, such as `device.attributes["example.com"].model == "a100"`. */
#pragma once

#include "kube/cel/cel.h"

/* Compiles a selector, or returns E_INVALID with the message of Kubernetes. `is_new` applies the stricter rules for an
 * expression that is not stored yet. */
MUST_CHECK int device_expression_compile(struct str text, bool is_new, struct cel_program **out,
                                         struct error *err);
/* Evaluates a selector for an item of a ResourceSlice's spec.devices, and adds the work to *steps. */
MUST_CHECK int device_expression_matches(const struct cel_program *program, struct str driver,
                                         struct mp device, bool *matches, uint64_t *steps,
                                         struct error *err);
