/* The node's record of a ResourceClaim, and the decisions about it. These functions do no I/O. A record has this form:
 *
 *     {namespace, name, uid,
 *      results: [{request, driver, pool, device, shareID, adminAccess}],
 *      pods: [{uid, name, entry}],
 *      devices: [{driver, pool, device, shareID, requests: [NAME], cdi: [NAME]}]}
 *
 * `results` comes from the claim's allocation, `entry` is the name of a struct pod_claim, and `devices` is
 * what the drivers returned. It is missing until all of them have prepared the claim. */
#pragma once

#include "node/pod/device_source.h"
#include "proto/object/doc.h"
#include "proto/record/record.h"

static inline struct str claim_text(struct mp map, const char *key)
{
    return mp_str(mp_get(map, key));
}

/* Returns the record of a ResourceClaim, without pods. */
struct doc *claim_record_new(struct mp claim);
/* Returns whether the names in the record are valid, and therefore safe to use in paths. */
bool claim_record_is_valid(struct mp record);
struct doc *claim_record_with_pod(struct mp record, const struct device_pod *pod, struct str entry);
struct doc *claim_record_without_pod(struct mp record, const char *pod_uid);
/* Returns whether the pod uses the claim through this entry, or through any if `entry` is empty. */
bool claim_record_has_pod(struct mp record, const char *pod_uid, struct str entry);

/* Returns E_BUSY if the ResourceClaim cannot be used yet, because the pods of this record are in the way. */
MUST_CHECK int claim_record_admits(struct mp record, struct mp claim, struct error *err);
/* Calls `fn` for each prepared device that `use`, an item of a container's resources.claims, selects. */
void claim_record_each_device(struct mp record, struct mp use, held_device_fn *fn, void *arg);
