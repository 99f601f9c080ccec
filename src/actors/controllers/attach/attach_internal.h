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
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ATTACH_ATTACH_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_ATTACH_ATTACH_INTERNAL_H

#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/objects/volumes/drivers.h"

struct attacher {
    struct reconciler reconciler;
    struct driver_kinds kinds;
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

/* Returns the pods that need the volume attached to their nodes, oldest first. The caller frees the array with
 * mem_free. */
struct object **attach_pods(const struct attacher *a, const struct object *volume, size_t *count);
void attach_volume(struct attacher *a, struct work_item *item, const struct object *volume);
void detach_from_node(struct attacher *a, struct work_item *item);
/* Records a SuccessfulAttachVolume Event for the pods whose volumes were just added to the Node's
 * status.volumesAttached. */
void detach_report_attached(struct attacher *a, const struct object *before,
                            const struct object *after);

#endif
