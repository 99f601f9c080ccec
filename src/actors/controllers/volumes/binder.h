/* Shared by the files of the controller that binds claims and volumes: binder.c has the indexes and
 * the queue, claim.c and volume.c compare one claim or one volume with what Kubernetes would make of
 * it, provision.c makes volumes, reclaim.c ends them.
 *
 * A claim and its volume name each other: the volume's claimRef, and the claim's volumeName. The
 * volume is written first, on the version that was read, so of two claims only one can get it. All
 * later steps follow from what the two objects say; a new leader goes on where the last one
 * stopped. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_VOLUMES_BINDER_H
#define LOGSHIP_ACTORS_CONTROLLERS_VOLUMES_BINDER_H

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/objects/volumes/mounted_volumes.h"
#include "actors/objects/volumes/volume_index.h"

struct binder {
    struct reconciler reconciler;
    struct volume_index volumes;
    struct mounted_volumes mounted;
    struct recorder *recorder;
    struct map told; /* uid of a claim that waits -> the last Event about it */
    struct map gone; /* name of a node that does not exist -> since when volumes wait for it */
    uint32_t gone_node_ms;
    bool wakes; /* something changed that claims may wait for */
    uint64_t woken_ms;
};

/* What is being reconciled. */
struct binder_work {
    struct binder *binder;
    struct work_item *item;
    struct object *object; /* the claim or the volume */
};

/* Claims that wait are looked at this often, even if nothing changes, as in Kubernetes. */
enum { RESYNC_MS = 15000 };
void binder_wait(const struct binder_work *w);
/* Replaces the object's body; takes the reference. Refused if it has changed since it was read. */
void binder_update(const struct binder_work *w, const struct object *o, struct doc *body);
/* Writes the status, unless the object has it already; takes the reference. */
void binder_set_status(const struct binder_work *w, struct doc *status);
/* An Event about the object, once: it is repeated only when it differs, or after ten minutes. */
void binder_tell(const struct binder_work *w, const char *type, const char *reason,
                 const char *format, ...) __attribute__((format(printf, 4, 5)));
void binder_forget_told(struct binder *b, const struct object *o);

void claim_reconcile(const struct binder_work *w);
void volume_reconcile(const struct binder_work *w);
/* Gives the volume this phase, from now on, unless it has it. message.n == 0: none. */
void volume_set_phase(const struct binder_work *w, const char *phase, struct str message);
/* Makes a volume for the claim, or says who will, or why nobody does. class: NULL if there is none
 * of the name. */
void claim_provision(const struct binder_work *w, const struct object *class);
void claim_provision_failed(const struct binder_work *w, const char *why);
/* Ends a released volume as its policy says. */
void volume_reclaim(const struct binder_work *w);

#endif
