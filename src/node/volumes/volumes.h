/* The volumes of a pod on its node: makes, updates and removes them, and finds the host paths for
 * containers' mounts.
 *
 * Config maps, secrets, the downward API and tokens are written as the kubelet's atomic writer does:
 * a new directory, a link `..data` to it that is replaced in one step, and links to its files, on a
 * tmpfs. Root never follows a link that a pod can make. All blocking, for worker threads: one at a
 * time for each pod. */
#ifndef LOGSHIP_NODE_VOLUMES_VOLUMES_H
#define LOGSHIP_NODE_VOLUMES_VOLUMES_H

#include "node/pod/pod_env.h"

struct csi;
struct node_api;

struct volumes {
    const struct pod_context *pod;
    struct node_api *api; /* of the masters: for claims and tokens; NULL: there is none */
    struct csi *csi;      /* the node's storage drivers; NULL: there are none */
    int cancel;           /* readable when the wait for a driver is to end; 0: never */
    const char *disk;     /* directory for the pod's emptyDir volumes; removed with the pod */
    const char *memory;  /* the pod's directory on a tmpfs, for all that must not reach a disk; next
                             to it lie those of the node's other pods */
    const char *storage; /* the node's directory for persistent volumes made on demand */
};

/* Makes all volumes of the pod that do not exist yet, so it may be called again after a failure.
 * The error is worded like the kubelet's: `MountVolume.SetUp failed for volume "x" : ...`. */
int volumes_make(const struct volumes *v, struct error *err);
/* Writes what has changed in config maps, secrets, annotations and labels, and renews tokens.
 * *next_s: the Unix time of the next renewal; 0: none. */
int volumes_refresh(const struct volumes *v, int64_t *next_s, struct error *err);
/* Unmounts and removes them. Data of persistent volumes stays, and drivers unmount theirs in the
 * background. Needs only `disk`, `memory` and the pod's uid. */
void volumes_remove(const struct volumes *v);

/* Returns the place (mem_free) of a volume that is mounted by the caller, as those of images are.
 * volumes_remove unmounts it. */
char *volumes_path(const struct volumes *v, struct str name);

/* Where a container's mount is on the host. */
struct volume_mount {
    char *host_path; /* mem_free */
    bool readonly;
    bool own; /* the node has made it for pods: SELinux may give it the pod's label */
};
/* mount: an element of the container's volumeMounts, the index-th. A subPath or subPathExpr (env: the
 * container's variables) is resolved below the volume without following links out of it, created if
 * missing, and bound to a path of the node's own. volumes_release undoes this after the container's
 * end, and so do the next volumes_mount and volumes_remove. */
int volumes_mount(const struct volumes *v, struct str container, struct mp mount, unsigned index,
                  const struct pod_env *env, struct volume_mount *out, struct error *err);
/* device: an element of volumeDevices. host_path is the block device. */
int volumes_device(const struct volumes *v, struct mp device, struct volume_mount *out,
                   struct error *err);
void volumes_release(const struct volumes *v, struct str container);

/* Deletes the directories of persistent volumes that were released with the policy Delete, and then
 * their objects. One that a pod still has stays for now; `pods` holds the pods' `memory` directories.
 * Called now and then. */
void volumes_reclaim(struct node_api *api, const char *node, const char *storage, const char *pods);

/* Bytes that the pod's volumes on disk take, for its ephemeral-storage limits; *over: the name of an
 * emptyDir that exceeds its sizeLimit (mem_free), or NULL. */
int64_t volumes_measure(const struct volumes *v, char **over);

#endif
