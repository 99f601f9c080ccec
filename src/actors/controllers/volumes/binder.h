/* Declarations that the files of the volume binder share. The binder is the controller that binds
 * PersistentVolumeClaims to PersistentVolumes. binder.c has the indexes and the queue, claim.c and volume.c reconcile
 * one claim or one volume as Kubernetes would, provision.c creates volumes, and reclaim.c reclaims them.
 *
 * A claim and its volume refer to each other through the volume's claimRef and the claim's volumeName. The volume is
 * written first, with a precondition on its version, so only one of two competing claims can get it. All later steps
 * are derived from the two objects, which lets a new leader continue where the previous one stopped. */
#pragma once

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/wait_lists.h"
#include "actors/objects/volumes/mounted_volumes.h"
#include "actors/objects/volumes/volume_index.h"

#define ANY_UNMOUNT "/unmount"

struct binder {
    struct reconciler reconciler;
    struct volume_index volumes;
    struct mounted_volumes mounted;
    struct recorder *recorder;
    /* Maps the UID of a waiting claim or volume to the last Event that was recorded about it. */
    struct map told;
    /* Maps the UID of a released volume to the time since which it has been waiting for its missing node. */
    struct map gone;
    uint32_t gone_node_ms;
    /* The claims that any free volume of a StorageClass may suit, by the name of the class. */
    struct wait_lists for_class;
    /* The claims that name a volume, by that name, and the volumes that are still mounted, by ANY_UNMOUNT. */
    struct wait_lists for_volume;
};

/* The state of one reconciliation of a claim or a volume. */
struct binder_work {
    struct binder *binder;
    struct work_item *item;
    const struct object *object; /* The claim or volume that is being reconciled. */
};

/* binder_wait requeues a waiting claim or volume after this interval, so that it is checked even if nothing changes, as
 * in Kubernetes. */
enum { RESYNC_MS = 15000 };
void binder_wait(const struct binder_work *w);
/* Sends a command that replaces the body of `o`, and takes ownership of `body`. The command is rejected if `o` has
 * changed since it was read. */
void binder_update(const struct binder_work *w, const struct object *o, struct doc *body);
/* Writes the status of the object that is being reconciled, unless it is unchanged. Takes ownership of `status`. */
void binder_set_status(const struct binder_work *w, struct doc *status);
/* Records an Event about the object that is being reconciled. A message that equals the previous one is suppressed for
 * ten minutes. */
void binder_record_event(const struct binder_work *w, const char *type, const char *reason,
                         const char *format, ...) __attribute__((format(printf, 4, 5)));
void binder_forget_event(struct binder *b, const struct object *o);

void claim_reconcile(const struct binder_work *w);
void volume_reconcile(const struct binder_work *w);
/* Sets the volume's phase and its transition time, unless it is already in that phase. An empty `message` is
 * omitted. */
void volume_set_phase(const struct binder_work *w, const char *phase, struct str message);
/* Provisions a volume for the claim, or reports which external provisioner will do so, or why none can. `class` is the
 * claim's StorageClass, or NULL if that does not exist. */
void claim_provision(const struct binder_work *w, const struct object *class);
void claim_provision_failed(const struct binder_work *w, const char *why);
/* Applies the reclaim policy to a released volume. */
void volume_reclaim(const struct binder_work *w);
