/* Computes the status of ValidatingAdmissionPolicies, in which status.typeChecking lists the expressions that do not
 * fit the kinds that the policy matches. The status is computed when the policy is written, because that happens on an
 * edge thread, which has the CRD schemas. It is stored together with the policy. */
#pragma once

#include "api/write/write.h"

/* Adds the policy's new status to the command. `old` is the version that the command replaces, or NULL. It does nothing
 * for other kinds. */
void policy_types_check(struct request *r, struct command *c, const struct object *old);
