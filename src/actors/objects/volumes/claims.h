/* Helpers for reading and matching PersistentVolumeClaims, PersistentVolumes and StorageClasses. They are shared by the
 * scheduler and by the controller that binds claims to volumes. Only the core thread may call them. */
#pragma once

#include "actors/objects/world/world.h"

#define STORAGE_CLASS_BUILT_IN "local-path"

/* Annotations that are set on PersistentVolumeClaims and PersistentVolumes. */
#define BIND_COMPLETED      "pv.kubernetes.io/bind-completed"
#define BOUND_BY_CONTROLLER "pv.kubernetes.io/bound-by-controller"
#define SELECTED_NODE       "volume.kubernetes.io/selected-node"
/* Returns a new reference to a copy of the body with this annotation set, or removed if value.p is NULL. */
struct doc *body_with_annotation(const struct doc *body, const char *key, struct str value);

/* --- storage classes --- */

/* The provisioner name of StorageClasses whose volumes are created manually by an administrator. */
#define NO_PROVISIONER "kubernetes.io/no-provisioner"
/* Returns the name of the StorageClass of a claim or volume, or an empty string if it has none. */
struct str storage_class_name(struct mp body);
/* Returns whether the claim specifies a StorageClass. An empty name counts, because it explicitly requests no class. */
bool storage_class_is_given(struct mp claim);
/* Returns the claim's StorageClass, or NULL if there is none. */
struct object *storage_class_of(struct world *w, const struct object *claim);
/* Returns the default StorageClass, which is used for claims that specify none, or NULL. If several are marked as
 * default, the newest wins. */
struct object *storage_class_default(struct world *w);
/* Returns whether claims of this class stay unbound until a pod uses them (WaitForFirstConsumer). Returns false if
 * `class` is NULL. */
bool storage_class_waits(const struct object *class);
/* Returns whether the class has a provisioner that creates volumes on demand. Returns false if `class` is NULL. */
bool storage_class_provisions(const struct object *class);
/* Returns whether the class can provision a volume for this node, according to its allowedTopologies. The local-path
 * provisioner excludes nodes that run a kubelet, because a kubelet does not create its directories. */
bool storage_class_allows(const struct object *class, const struct object *node);

/* --- claims and volumes --- */

bool claim_is_bound(const struct object *claim);
/* Returns whether the volume's claimRef refers to this claim. A claimRef without a UID matches any claim with that
 * namespace and name. */
bool volume_is_for(const struct object *volume, const struct object *claim);
/* Appends an object reference to the claim, in the form of a volume's spec.claimRef. */
void put_claim_ref(struct buf *b, const struct object *claim);
/* Returns a new reference to a copy of the volume's body whose claimRef refers to the claim. If the volume had no
 * claimRef, the copy also gets the BOUND_BY_CONTROLLER annotation. */
struct doc *volume_body_claimed(const struct object *volume, const struct object *claim);
/* Returns whether the volume's node affinity allows this node to use it. */
bool volume_is_accessible_from(const struct object *volume, const struct object *node);

/* The requirements that a PersistentVolumeClaim places on a volume. */
struct claim_needs {
    struct str class; /* The name of the StorageClass. It points into the claim's body. */
    /* The name of the VolumeAttributesClass. It points into the claim's body. */
    struct str attributes;
    int64_t bytes;
    /* The required access modes, as the bit mask that access_modes_of returns. */
    unsigned access_modes;
    bool block; /* The claim's volumeMode is Block. */
    bool selects;
    /* The claim's label selector, if `selects` is set. NULL then means that the selector is invalid and matches
     * nothing. */
    struct selector *selector;
};
struct claim_needs claim_needs_of(const struct object *claim);
void claim_needs_free(struct claim_needs *w);
#define claim_needs_auto __attribute__((cleanup(claim_needs_free))) struct claim_needs

enum { ACCESS_MODES = 4, ONE_POD = 1 << 3 /* The bit for ReadWriteOncePod. */ };
unsigned access_modes_of(struct mp spec);
int64_t volume_bytes(const struct object *volume);
bool volume_is_block(const struct object *volume);

/* Returns the name of the VolumeAttributesClass of a claim or volume, or an empty string if it has none. */
struct str attributes_class_of(const struct object *o);

/* Each need has a field in the claim's spec. Its refusal is NULL if it does not apply to a volume that is requested by
 * name. */
enum { CLAIM_NEEDS = 6 };
extern const struct claim_need {
    const char *field, *refusal;
} claim_need_rows[CLAIM_NEEDS];
/* Returns a bit for each of these needs that the volume does not meet. */
unsigned claim_needs_differences(const struct claim_needs *w, const struct object *volume);
/* Checks a volume that a claim requests by name. Returns the reason why the volume does not meet the claim's needs, in
 * Kubernetes' wording, or NULL if it meets them. */
const char *claim_needs_unmet(const struct claim_needs *w, const struct object *volume);
