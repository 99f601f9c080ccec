/* Creates, updates and removes the volumes of a pod on its node, and resolves the host paths for the mounts of its
 * containers.
 *
 * ConfigMaps, Secrets, the downward API and tokens are written to a tmpfs in the same way as by the kubelet's atomic
 * writer: there is a new directory for each version, a link `..data` to it that is replaced atomically, and a link to
 * each of its files. This code runs as root, and never follows a symbolic link that a pod could have created. All
 * functions block and are meant for worker threads, with one call at a time for each pod. */
#pragma once

#include "node/pod/pod_env.h"

struct csi;
struct node_api;

struct volumes {
    const struct pod_context *pod;
    /* The client of the masters' API, for claims and tokens, or NULL if there is none. */
    struct node_api *api;
    struct csi *csi; /* The node's CSI drivers, or NULL if there are none. */
    /* A file descriptor that becomes readable to cancel a wait for a CSI driver, or 0 for none. */
    int cancel;
    /* The directory for the pod's emptyDir volumes, or for links to them once they have been published. It is removed
     * with the pod. */
    const char *disk;
    /* The pod's directory on a tmpfs, for everything that must not be written to disk. The directories of the node's
     * other pods have the same parent. */
    const char *memory;
    /* The node's directory for dynamically provisioned persistent volumes. */
    const char *storage;
    /* The pod's directory ROOT/pods/UID in the node's kubelet directory. It may be NULL if nothing is published. */
    const char *kubelet;
};

/* Advances an iterator over spec.volumes to the next volume that some container names in its volumeMounts or
 * volumeDevices. Like a kubelet, the node neither sets up the other volumes nor waits for them. */
bool volumes_next_used(struct mp pod, struct mp_iter *it);

/* Creates the volumes of the pod's init and regular containers that do not exist yet, so it can be called again after a
 * failure. The error is worded like the kubelet's: `MountVolume.SetUp failed for volume "x" : ...`. */
int volumes_make(const struct volumes *v, struct error *err);
/* Creates the volumes of this container that volumes_make leaves out, which only an ephemeral container can have. */
MUST_CHECK int volumes_make_rest(const struct volumes *v, struct mp container, struct error *err);
/* Writes changes of ConfigMaps, Secrets, annotations and labels to the volumes, and renews tokens, trust bundles and
 * certificates. *next_s is set to the Unix time of the next renewal, or to 0 if there is none. */
int volumes_refresh(const struct volumes *v, int64_t *next_s, struct error *err);
typedef void volumes_event_fn(void *ctx, const char *container, bool warning, const char *reason,
                              const char *text);
/* Grows the file systems of the pod's writable static `local` volumes that have been enlarged, and updates their
 * claims. Returns whether the pod has such volumes, in which case the caller repeats the call periodically. */
bool volumes_expand(const struct volumes *v, volumes_event_fn *event, void *ctx);
/* Unmounts and removes the pod's volumes. The data of persistent volumes is kept, and CSI drivers unmount their volumes
 * in the background. It uses only `disk`, `memory`, `kubelet`, `csi` and the pod's UID. */
void volumes_remove(const struct volumes *v);

/* Makes the pod's existing volumes appear in `kubelet`, in the kubelet's layout. Containers may be using them. It can
 * be called again, and returns E_BUSY if it has to wait for the masters. */
int volumes_publish(const struct volumes *v, struct error *err);
/* Removes what volumes_publish has put into this directory, including the data of emptyDir volumes that moved there. */
void volumes_unpublish(const char *kubelet);

/* Returns the path for a volume that the caller mounts itself, such as an image volume. volumes_remove unmounts it. The
 * caller frees the result with mem_free. */
char *volumes_path(const struct volumes *v, struct str name);

/* Appends a regular file of an emptyDir volume, without following links that lead out of the volume. Returns
 * E_NOTFOUND only if the file is missing. */
MUST_CHECK int volumes_read_env_file(const struct volumes *v, struct str volume, struct str path,
                                     struct buf *out, struct error *err);

/* The host side of a container's volume mount. */
struct volume_mount {
    char *host_path; /* The caller frees the path with mem_free. */
    bool readonly;
    /* The node created the volume for pods, so SELinux may relabel it with the pod's label. */
    bool own;
    bool is_image;
};
/* Resolves `mount`, the element at `index` in the container's volumeMounts, to a host path. A subPath or subPathExpr is
 * resolved inside the volume without following links that lead out of it, created if it is missing, and bind-mounted at
 * a path that belongs to the node. `env` holds the container's variables for subPathExpr. volumes_release removes the
 * bind mount after the container has exited, as do the next volumes_mount and volumes_remove. */
int volumes_mount(const struct volumes *v, struct str container, struct mp mount, unsigned index,
                  const struct pod_env *env, struct volume_mount *out, struct error *err);
/* Resolves `device`, an element of the container's volumeDevices. out->host_path is set to the block device. */
int volumes_device(const struct volumes *v, struct mp device, struct volume_mount *out,
                   struct error *err);
void volumes_release(const struct volumes *v, struct str container);

/* Deletes the directories of released persistent volumes whose reclaim policy is Delete, and then their
 * PersistentVolume objects. A volume that a pod still uses is skipped. `pods` is the parent of all pods' `memory`
 * directories. The node calls this periodically. */
void volumes_reclaim(struct node_api *api, const char *node, const char *storage, const char *pods);

/* Returns the bytes that the pod's volumes use on disk, for enforcing its ephemeral-storage limits. *over is set to the
 * name of an emptyDir that exceeds its sizeLimit, or to NULL. The caller frees it with mem_free. */
int64_t volumes_measure(const struct volumes *v, char **over);
