/* Relates pods to their ResourceClaims, for dynamic resource allocation. These functions do no I/O, and any thread may
 * call them. */
#pragma once

#include "proto/object/object.h"

/* A claim has this finalizer from its allocation by a scheduler until its deallocation. */
#define RESOURCE_CLAIM_FINALIZER "resource.kubernetes.io/delete-protection"
/* On a claim that was generated from a template, this annotation names the entry of spec.resourceClaims. */
#define POD_CLAIM_ANNOTATION "resource.kubernetes.io/pod-claim-name"
/* The scheduler sets this annotation to "true" on the claim that it creates for a pod's extended resources. */
#define EXTENDED_CLAIM_ANNOTATION "resource.kubernetes.io/extended-resource-claim"
/* The field of a pod's status that names that claim, and says which containers get which of its requests. */
#define EXTENDED_CLAIM_STATUS "extendedResourceClaimStatus"
/* This name stands for that claim where others have the name of an entry. No entry can have it. */
#define EXTENDED_CLAIM_ENTRY "<extended-resources>"
/* Every DeviceClass provides the extended resource whose name is this prefix and its own name. */
#define CLASS_RESOURCE_PREFIX "deviceclass.resource.kubernetes.io/"
enum { RESERVED_FOR_MAX = 256 }; /* The maximum length of a claim's status.reservedFor. */

/* Returns whether spec.resourceClaims has an entry. The answer is cached, like those of pod_traits.h. */
bool pod_body_has_resource_claims(const struct doc *body);

/* An iterator over a pod's spec.resourceClaims, and then its claim for extended resources. Its strings point into the
 * pod. Usage:
 *
 *     for (struct pod_claim c = pod_claims(pod); pod_claim_next(&c);) ... */
struct pod_claim {
    struct str name; /* The name of the entry, by which containers refer to it. */
    /* The name of the ResourceClaim. It is empty until the claim has been generated from the template. */
    struct str claim;
    /* The name of the ResourceClaimTemplate, or empty. If there is one, the pod may use the claim only if it owns
     * it. */
    struct str template;
    bool is_extended; /* The claim is that for extended resources, which the pod must own too. */

    struct mp extended; /* The value of EXTENDED_CLAIM_STATUS, until it has been visited. */
    struct mp_iter entries;
    struct object_status status;
    struct mp statuses;
    struct mp_iter next_status;
};
struct pod_claim pod_claims(const struct object *pod);
/* Works like pod_claims for a pod's spec and its whole status. */
struct pod_claim pod_claims_in(struct mp spec, struct mp status);
/* Advances to the next entry. It skips an entry whose status has no claim name, which means that it needs no claim. */
bool pod_claim_next(struct pod_claim *c);
bool pod_uses_resource_claim(const struct object *pod, struct str claim);
/* Returns whether the pod's containers will never run again, so that its devices can go to others. */
bool pod_is_done_with_claims(const struct object *pod);

/* The owner reference of a pod's claim, as a field of proto/object/object_fields.h. It does not block the pod's
 * deletion, because the claim itself waits for the pod. */
#define FIELD_CLAIM_OWNER(pod)                                                                     \
    RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod"),                              \
           FIELD_TEXT("name", object_name(pod)), FIELD_UID("uid", &(pod)->id->uid),                \
           FIELD_BOOL("controller", true))
enum { GENERATED_CLAIM_NAME = 64, GENERATED_CLAIM_SUFFIX = 5 };
/* Writes a name for the claim of one entry of the pod's spec.resourceClaims. It looks like a name that Kubernetes
 * generates, but its suffix is derived from the pod's UID, so that a new leader finds the claim that its predecessor
 * created. A higher `attempt` gives another name, in case the first is taken. */
void generated_claim_name(const struct object *pod, struct str entry, uint8_t attempt,
                          char out[GENERATED_CLAIM_NAME]);
/* Returns the name of the pod's claim for extended resources. Unless the status has one, it is written to `space`. */
struct str extended_claim_name(const struct object *pod, char space[GENERATED_CLAIM_NAME]);
/* Returns whether a value of EXTENDED_CLAIM_STATUS gives this resource to this container, or to any if it is empty. */
bool extended_claim_maps(struct mp status, struct str container, struct str resource);

/* `owners` is a claim's metadata.ownerReferences. Returns whether its controller has this UID. */
bool claim_owners_name_pod(struct mp owners, const struct uid *pod);
/* Returns whether a claim's status.reservedFor has a consumer with this UID. */
bool claim_consumers_name_pod(struct mp reserved_for, const struct uid *pod);
/* Returns whether an entry of status.reservedFor is a pod, rather than an object of another kind. */
bool claim_consumer_is_pod(struct mp consumer);

static inline bool resource_claim_is_owned_by(const struct object *claim, const struct object *pod)
{
    return claim_owners_name_pod(doc_path(claim->body, "metadata.ownerReferences"), &pod->id->uid);
}
static inline bool resource_claim_is_reserved_for(const struct object *claim,
                                                  const struct object *pod)
{
    return claim_consumers_name_pod(status_path(claim->status, "reservedFor"), &pod->id->uid);
}
static inline bool resource_claim_is_allocated(const struct object *claim)
{
    return status_path(claim->status, "allocation").type == MP_MAP;
}
/* Takes over the reference to a claim's status, and returns it with the pod appended to reservedFor. */
struct doc *claim_status_with_consumer(struct doc *status, const struct ident *pod);
