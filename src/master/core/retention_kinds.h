/* Compares the custom resources that --keep-past names with the cluster's CRDs, and reports mistakes. */
#pragma once

#include "history/retention/policy.h"

struct core;

/* Returns false if a rule names a custom resource by its singular or short name. Such a rule would keep nothing, and
 * the mistake cannot be caught at startup, because the option is parsed before any CRD is known. */
bool retention_kinds_check(struct core *core, const struct keep_policy *policy);
