/* The extended resources of a pending pod that DeviceClasses provide. A node that offers such a resource itself serves
 * it through its device plugin, so the pod's claim for them has a variant for each set of resources that nodes lack.
 * This code reads the world and runs on the core thread. */
#pragma once

#include "actors/objects/world/world.h"
#include "actors/scheduler/pods/device_index.h"

/* Updates device_index.providers for a change to a DeviceClass. */
void class_providers_changed(struct device_index *x, struct world *w, const struct change *c);
void class_providers_clear(struct device_index *x);
/* Returns the DeviceClass that provides an extended resource, or NULL. */
const struct object *class_provider(const struct device_index *x, struct world *w,
                                    struct str resource);

struct claim_variant {
    struct claim_variant *next;
    struct buf claimed; /* One byte for each resource says whether the claim covers it. */
    /* The claim's spec and the pod's requestMappings. Both are empty if the pod needs no claim. */
    struct buf spec, mappings;
    struct device_need *need; /* The pod's other unallocated claims and then this one, or NULL. */
};

struct class_resources;
/* Reads the requests that have `has_class`. `others` are the specs of the pod's other unallocated claims, which are
 * copied. `pod_spec` and the names of the requests must outlive the result. */
struct class_resources *class_resources_new(struct device_index *x, struct world *w,
                                            struct mp pod_spec, const struct extended *requests,
                                            const struct mp *others, uint32_t other_count);
void class_resources_free(struct class_resources *r); /* `r` may be NULL. */
/* Returns the variant for a node that offers these resources. It lives as long as `r`. */
const struct claim_variant *class_resources_on(struct class_resources *r,
                                               const struct extended *offered);
