/* Volumes of storage drivers: the node's part of the Container Storage Interface.
 *
 * Drivers announce themselves by a socket in ROOT/plugins_registry. ROOT has the layout of a kubelet's
 * directory, as drivers rely on it (paths.c).
 *
 * A pod only says what it needs (csi_mount, which waits for a short time at most) and when that is over
 * (csi_release). The calls of drivers run on threads of their own, one at a time for each volume, and are
 * repeated until they succeed. None is cut short when a pod goes: a driver may work on after that, and
 * would mount what was just unmounted. Each mount is recorded on disk before its first call, and the record
 * goes only after the last one, so whatever a driver may have done is undone, also by a later agent.
 *
 * All functions may be called on any thread. */
#ifndef LOGSHIP_NODE_CSI_CSI_H
#define LOGSHIP_NODE_CSI_CSI_H

#include "base/error.h"
#include "base/map.h"
#include "proto/codec/mp.h"

struct csi;
struct node_api;

struct csi_times {
    unsigned scan_ms;      /* between two looks for sockets */
    unsigned call_ms;      /* deadline of a driver's call */
    unsigned retry_ms;     /* after the first failure; it doubles */
    unsigned quiet_ms;     /* a pod waits so long for a driver or an attachment before it says so */
    unsigned expand_ms;    /* between two looks whether a volume has grown */
    unsigned republish_ms; /* between two measurements, and calls for requiresRepublish */
};

struct csi_event {
    struct str ns, pod, pod_uid;
    bool warning;
    const char *reason, *text;
};

struct csi_options {
    const char *root; /* see csi_root_open */
    const char *node;
    struct node_api *api;
    const struct csi_times *times; /* NULL: the usual ones */
    /* Called on any thread, and must not call back. `changed`: csi_put_in_use, csi_has_news or
     * csi_is_mounted has another answer. */
    void (*changed)(void *ctx);
    void (*event)(void *ctx, const struct csi_event *e);
    void *ctx;
};

/* Chooses and prepares ROOT for the node with this directory: `wanted`, or if that is NULL the one of its
 * last start, or /var/lib/kubelet for the first node below /var/lib, or DIR/kubelet. *root: mem_free. */
int csi_root_open(const char *dir, const char *wanted, char **root, struct error *err);
/* Unmounts what is mounted in the node's ROOT, without its drivers. The records stay. */
void csi_root_wipe(const char *dir);

/* Reads the records of earlier agents, and begins to look for drivers. */
struct csi *csi_open(const struct csi_options *options);
/* Ends all calls. False: some thread still waits for the masters or a file system, and nothing was freed. */
bool csi_close(struct csi *c);
/* The Node may be a new one: writes it and the CSINode again. */
void csi_announce(struct csi *c);

/* A volume that a pod needs. */
struct csi_mount_request {
    struct str ns, pod, pod_uid;
    struct mp pod_spec;
    struct str claim; /* with `volume` */
    struct mp volume; /* the PersistentVolume; or ... */
    struct str name;  /* ... the name of a volume in the pod's spec, ... */
    struct mp source; /* ... and its field `csi` */
    bool readonly;
    const char *link; /* as long as this file exists, the mount does: it is on a tmpfs */
};
struct csi_mounted {
    char *path;       /* a directory, or a block device; mem_free */
    bool needs_group; /* the caller is to give the files to the pod's fsGroup */
};
#define CSI_LIMIT_EXCEEDED "VolumeAttachmentLimitExceeded"
/* If it fails, the text says what the volume waits for, and the work goes on. E_TOOBIG: the node can attach
 * no more volumes, and the pod is to fail for the reason above. cancel: a descriptor that ends the wait; 0: none. */
int csi_mount(struct csi *c, const struct csi_mount_request *mount_request, int cancel,
              struct csi_mounted *out, struct error *err);
/* Would csi_mount now answer otherwise for a volume of this pod? True once for each change. */
bool csi_has_news(struct csi *c, struct str pod_uid);
/* The pod needs its volumes no more: they are unmounted in the background. */
void csi_release(struct csi *c, struct str pod_uid);
/* Whether a volume may still be mounted for the pod. As for a kubelet, staging does not count. */
bool csi_is_mounted(struct csi *c, struct str pod_uid);
/* Calls `fn` for each volume that a pod has not released. It must not call back. */
void csi_each_pod(struct csi *c, void (*fn)(void *ctx, struct str pod_uid), void *ctx);

/* Appends the Node's status.volumesInUse, an array: PersistentVolumes that may be mounted here. The
 * masters neither detach nor release these. */
void csi_put_in_use(struct csi *c, struct buf *out);

struct csi_stats {
    bool known; /* its driver has told them */
    uint64_t size, free, used, inodes, inodes_free;
};
/* The last measurement. False: this claim of the pod has no volume of a driver. */
bool csi_measure(struct csi *c, struct str pod_uid, struct str claim, struct csi_stats *out);

#endif
