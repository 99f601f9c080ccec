/* The ResourceClaims that are generated for pods from ResourceClaimTemplates. These functions do no I/O. */
#pragma once

#include "proto/object/pod_claims.h"

enum { GENERATED_CLAIM_NAME = 64 };

/* Writes a name for the claim of one entry of the pod's spec.resourceClaims. It looks like a name that Kubernetes
 * generates, but its suffix is derived from the pod's UID, so that a new leader finds the claim that its predecessor
 * created. A higher `attempt` gives another name, in case the first is taken. */
void generated_claim_name(const struct object *pod, struct str entry, uint8_t attempt,
                          char out[GENERATED_CLAIM_NAME]);
/* Returns the body of the claim with that name. It needs no defaults or validation, because the template had both. */
struct doc *generated_claim_body(const struct object *pod, struct str entry, const char *name,
                                 const struct object *template);
bool generated_claim_is_for(const struct object *claim, const struct object *pod, struct str entry);
/* Takes over the reference to a pod's status, and returns it with the entry's claim in resourceClaimStatuses. */
struct doc *pod_status_with_claim(struct doc *status, struct str entry, const char *name);
