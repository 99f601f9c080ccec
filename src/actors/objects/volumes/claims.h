/* What PersistentVolumeClaims, PersistentVolumes and StorageClasses say, for the controller that
 * binds them and for the scheduler. Core thread only. */
#ifndef LOGSHIP_ACTORS_OBJECTS_VOLUMES_CLAIMS_H
#define LOGSHIP_ACTORS_OBJECTS_VOLUMES_CLAIMS_H

#include "actors/objects/world/world.h"

/* Annotations of claims and volumes. */
#define BIND_COMPLETED      "pv.kubernetes.io/bind-completed"
#define BOUND_BY_CONTROLLER "pv.kubernetes.io/bound-by-controller"
#define SELECTED_NODE       "volume.kubernetes.io/selected-node"
struct str object_annotation(const struct object *o, const char *key);
/* The body with this annotation, or without it (value.p NULL). A new reference. */
struct doc *body_with_annotation(const struct doc *body, const char *key, struct str value);

/* --- storage classes --- */

/* The provisioner of classes whose volumes an administrator makes. */
#define NO_PROVISIONER "kubernetes.io/no-provisioner"
/* The class that a claim or volume names; empty: none. */
struct str storage_class_name(struct mp body);
/* Whether the claim says anything about its class; "" says that it wants none. */
bool storage_class_is_given(struct mp claim);
struct object *storage_class_of(struct world *w, const struct object *claim); /* or NULL */
/* The class of claims that name none: if several are marked as default, the newest. Or NULL. */
struct object *storage_class_default(struct world *w);
/* Claims of this class wait until a pod uses them (WaitForFirstConsumer). False for NULL. */
bool storage_class_waits(const struct object *class);
/* Somebody makes volumes of this class on demand. False for NULL. */
bool storage_class_provisions(const struct object *class);
/* ... and also for this node (allowedTopologies). A kubelet makes no directories for local-path. */
bool storage_class_allows(const struct object *class, const struct object *node);

/* --- claims and volumes --- */

bool claim_is_bound(const struct object *claim);
/* The volume's claimRef names this claim. One without a uid names any claim of that name. */
bool volume_is_for(const struct object *volume, const struct object *claim);
/* Writes a reference to the claim, as volumes have it (spec.claimRef). */
void put_claim_ref(struct buf *b, const struct object *claim);
/* The volume's body when it belongs to the claim. A new reference. */
struct doc *volume_body_claimed(const struct object *volume, const struct object *claim);
/* The node can use the volume, by the volume's node affinity. */
bool volume_reaches(const struct object *volume, const struct object *node);

/* What a claim asks of a volume. */
struct claim_needs {
    struct str class;      /* points into the claim */
    struct str attributes; /* the name of its VolumeAttributesClass; likewise */
    int64_t bytes;
    unsigned access_modes; /* a set of bits */
    bool block;            /* volumeMode Block */
    bool selects;
    struct selector *selector; /* if it selects; NULL: an invalid one, which matches nothing */
};
struct claim_needs claim_needs_of(const struct object *claim);
void claim_needs_free(struct claim_needs *w);
#define claim_needs_auto __attribute__((cleanup(claim_needs_free))) struct claim_needs

enum { ACCESS_MODES = 4, ONE_POD = 1 << 3 /* ReadWriteOncePod */ };
unsigned access_modes_of(struct mp spec);
int64_t volume_bytes(const struct object *volume);
bool volume_is_block(const struct object *volume);

/* The VolumeAttributesClass of a claim or volume; empty: none. */
struct str attributes_class_of(const struct object *o);

/* Why a volume cannot serve the claim that names it, in Kubernetes' words; or NULL. */
const char *claim_needs_unmet(const struct claim_needs *w, const struct object *volume);

#endif
