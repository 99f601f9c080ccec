/* Admin access reaches devices that others are using, so only namespaces with a label may have it. */
#pragma once

#include "actors/admission/plugins/plugin.h"

/* Checks the requests of a new ResourceClaim or ResourceClaimTemplate. */
admission_fn admit_device_admin;
/* Checks a new status of an existing claim. If it returns false, `out` holds the rejection. */
bool device_admin_allows_status(struct world *w, const struct actor *claim,
                                const struct doc *status, struct decision *out);
