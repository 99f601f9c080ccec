/* The ResourceClaims that are generated for pods from ResourceClaimTemplates. These functions do no I/O. */
#pragma once

#include "proto/object/pod_claims.h"

/* Returns the body of the claim with this name. It needs no defaults or validation, because the template had both. */
struct doc *generated_claim_body(const struct object *pod, struct str entry, const char *name,
                                 const struct object *template);
bool generated_claim_is_for(const struct object *claim, const struct object *pod, struct str entry);
/* Takes over the reference to a pod's status, and returns it with the entry's claim in resourceClaimStatuses. */
struct doc *pod_status_with_claim(struct doc *status, struct str entry, const char *name);
