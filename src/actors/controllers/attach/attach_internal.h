/* The attach/detach controller, which has CSI volumes attached to the nodes of their pods and detached again. It only
 * creates and deletes VolumeAttachments; each driver's external attacher does the actual work.
 *
 * attach.c reconciles one volume by creating the attachments that its pods need. A volume that only one node may use
 * gets one attachment at a time. That node counts as using the volume until its VolumeAttachment is removed, regardless
 * of the attachment's status.
 *
 * detach.c reconciles one node. Detaching a mounted volume destroys data, so the node and the masters coordinate
 * through the Node's status. The agent adds a volume to volumesInUse, and mounts it only after it has seen the volume
 * both there and in volumesAttached. The controller removes a volume from volumesAttached only with a conditional write
 * to a Node version that does not have the volume in use, and deletes the attachment only after that. This wait has no
 * timeout, and only the out-of-service taint overrides it. */
#pragma once

#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/objects/volumes/claim_users.h"
#include "actors/objects/volumes/drivers.h"

struct attacher {
    struct reconciler reconciler;
    struct recorder *recorder;
    /* These map a node name and a volume name to a struct attachment_set. */
    struct map by_node, by_volume;
};

/* The current versions of the VolumeAttachments of one node or one volume, sorted by name. */
struct attachment_set {
    struct object **items;
    size_t count;
    char key[];
};
/* Returns the attachments of the node or volume named `key`. The set is empty if there are none. */
const struct attachment_set *attachments_of(const struct map *index, struct str key);
static inline struct str attachment_node(const struct object *attachment)
{
    return mp_str(doc_path(attachment->body, "spec.nodeName"));
}
static inline struct str attachment_volume(const struct object *attachment)
{
    return mp_str(doc_path(attachment->body, "spec.source.persistentVolumeName"));
}

/* These functions iterate over the pods that need the volume attached to this node, oldest first. If `node` is empty,
 * they iterate over the pods of all nodes. `volume` may be NULL. */
const struct claim_user *attach_first_user(const struct attacher *a, const struct object *volume,
                                           struct str node);
const struct claim_user *attach_next_user(const struct claim_user *user, struct str node);
/* Queues the work on the attachment's volume that a change of the attachment or of its node can cause. */
void attach_queue_volume(struct attacher *a, const struct object *attachment, uint64_t cause);
/* Thousands of nodes may share a volume, so an item can be limited to one node, whose name it has as its namespace.
 * An item of kind_pod stands for the volume on that node and all later ones. */
void attach_volume(struct attacher *a, struct work_item *item, const struct object *volume);
void detach_from_node(struct attacher *a, struct work_item *item);
/* Records a SuccessfulAttachVolume Event for the pods whose volumes were just added to the Node's
 * status.volumesAttached. */
void detach_report_attached(struct attacher *a, const struct object *before,
                            const struct object *after);
