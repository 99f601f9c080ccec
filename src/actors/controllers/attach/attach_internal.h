/* Has volumes of CSI drivers attached to the nodes of their pods, and detached again: it makes and deletes
 * VolumeAttachments, and each driver's attacher does the rest.
 *
 * attach.c looks at one volume: it makes the attachments that pods need, one at a time if the volume can be at one
 * node only. That node counts until its VolumeAttachment is gone, whatever its status says.
 *
 * detach.c looks at one node. Detaching a volume that is mounted destroys data, so the node and the masters agree
 * through the Node's status: the agent lists a volume in volumesInUse, and mounts only after it has seen it there
 * and in volumesAttached. Here it leaves volumesAttached only on a version that does not have it in use, and its
 * attachment is deleted only after that. No time-out ends this wait; only the taint out-of-service does. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ATTACH_ATTACH_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_ATTACH_ATTACH_INTERNAL_H

#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/objects/volumes/drivers.h"

struct attacher {
    struct reconciler reconciler;
    struct driver_kinds kinds;
    struct recorder *recorder;
    struct map by_node, by_volume; /* name -> struct attachment_set */
};

/* VolumeAttachments as the world has them, by name. */
struct attachment_set {
    struct object **items;
    size_t count;
    char key[];
};
/* Empty if there are none. */
const struct attachment_set *attachments_of(const struct map *index, struct str key);
static inline struct str attachment_node(const struct object *attachment)
{
    return mp_str(doc_path(attachment->body, "spec.nodeName"));
}
static inline struct str attachment_volume(const struct object *attachment)
{
    return mp_str(doc_path(attachment->body, "spec.source.persistentVolumeName"));
}

/* The pods that need the volume attached to their nodes, oldest first. mem_free. */
struct object **attach_pods(const struct attacher *a, const struct object *volume, size_t *count);
void attach_volume(struct attacher *a, struct work_item *item, const struct object *volume);
void detach_from_node(struct attacher *a, struct work_item *item);
/* A Node's status.volumesAttached was written. */
void detach_listed(struct attacher *a, const struct object *before, const struct object *after);

#endif
