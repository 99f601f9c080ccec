/* Implements the node's part of the Container Storage Interface (CSI), which mounts the volumes of storage drivers.
 *
 * A driver announces itself with a socket in ROOT/plugins_registry. ROOT has the same layout as a kubelet's directory,
 * because drivers rely on that layout (paths.c).
 *
 * A pod only declares which volumes it needs (csi_mount, which waits briefly at most) and when it no longer needs them
 * (csi_release). Driver calls run on dedicated threads, one at a time for each volume, and are retried until they
 * succeed. A call is never canceled because its pod is deleted, since the driver might continue and mount what was just
 * unmounted. Each mount is recorded on disk before its first call, and the record is removed only after the last one.
 * Whatever a driver may have done is therefore undone, if necessary by a later agent.
 *
 * Any thread may call these functions. */
#pragma once

#include "base/error.h"
#include "base/map.h"
#include "node/csi/plugin_handler.h"
#include "proto/codec/mp.h"

struct csi;
struct node_api;

struct csi_times {
    unsigned scan_ms;  /* The interval between scans for driver sockets. */
    unsigned call_ms;  /* The deadline of a call to a driver. */
    unsigned retry_ms; /* The delay after the first failure. It doubles with each retry. */
    /* How long a delay is considered normal. csi_mount waits at most this long for a volume, and drivers get this long
     * to register before unmounts report them missing or the CSINode is written without them. */
    unsigned quiet_ms;
    unsigned expand_ms; /* The interval between checks of whether a volume has grown. */
    /* The interval between usage measurements of a volume, and between the calls for requiresRepublish. It is also the
     * interval at which a CSIDriver is checked for a new nodeAllocatableUpdatePeriodSeconds. */
    unsigned republish_ms;
};

struct csi_event {
    struct str ns, pod, pod_uid;
    bool warning;
    const char *reason, *text;
};

struct csi_options {
    const char *root; /* The ROOT directory that csi_root_open returned. */
    const char *node;
    struct node_api *api;
    const struct csi_times *times; /* The intervals and deadlines, or NULL for the defaults. */
    /* The two callbacks run on any thread, and must not call csi_* functions. `changed` signals that csi_put_in_use,
     * csi_has_changes or csi_is_mounted may now have a different result. */
    void (*changed)(void *ctx);
    void (*event)(void *ctx, const struct csi_event *e);
    void *ctx;
    struct plugin_handler other_plugins[2];
};

/* Chooses and prepares ROOT for the node whose directory is `dir`. ROOT is `wanted` if that is not NULL, and otherwise
 * the ROOT of the node's last start. A new node gets /var/lib/kubelet if it is the first node under /var/lib, and
 * DIR/kubelet otherwise. The caller frees *root with mem_free. */
int csi_root_open(const char *dir, const char *wanted, char **root, struct error *err);
/* Returns the error with which csi_root_open would refuse `wanted`, and changes nothing. */
MUST_CHECK int csi_root_check(const char *dir, const char *wanted, struct error *err);
/* Unmounts the node's volumes in its ROOT without calling their drivers. The mount records are kept. */
void csi_root_wipe(const char *dir);

/* Loads the mount records of previous agents, and starts the thread that scans for drivers. */
struct csi *csi_open(const struct csi_options *options);
/* Cancels all calls and frees `c`. Returns false and frees nothing if a thread is still blocked on the masters or on a
 * file system. */
bool csi_close(struct csi *c);
/* Schedules another write of the drivers to the Node and the CSINode, because the Node may have been re-created. */
void csi_announce(struct csi *c);

/* A volume that a pod needs. It is either a PersistentVolume (`claim` and `volume`) or inline (`name` and `source`). */
struct csi_mount_request {
    struct str ns, pod, pod_uid;
    struct mp pod_spec;
    struct str claim; /* The name of the PersistentVolumeClaim that is bound to `volume`. */
    struct mp volume; /* The PersistentVolume, unless the volume is inline. */
    struct str name;  /* The name of an inline volume in the pod's spec. */
    struct mp source; /* The `csi` field of an inline volume. */
    bool readonly;
    /* The path of a file on a tmpfs. If the file still exists, the machine has not rebooted, so the mount exists
     * too. */
    const char *link;
};
struct csi_mounted {
    /* The published directory or block device. The caller frees it with mem_free. */
    char *path;
    /* The caller must change the group of the volume's files to the pod's fsGroup. */
    bool needs_group;
};
#define CSI_LIMIT_EXCEEDED "VolumeAttachmentLimitExceeded"
/* No status of a driver maps to this code, whereas RESOURCE_EXHAUSTED from any call becomes E_TOOBIG. */
#define E_ATTACH_LIMIT E_LOCKED
/* Requests a volume for a pod, and waits briefly until it is published. If the call fails, the error says what the
 * volume is waiting for, and the work continues in the background. E_ATTACH_LIMIT means that the node cannot attach
 * more volumes, and the pod must fail with the reason CSI_LIMIT_EXCEEDED. `cancel` is a descriptor that ends the wait
 * when it becomes readable, or 0 for none. */
int csi_mount(struct csi *c, const struct csi_mount_request *mount_request, int cancel,
              struct csi_mounted *out, struct error *err);
/* Returns whether csi_mount would now have a different result for a volume of this pod. Each change is reported
 * once. */
bool csi_has_changes(struct csi *c, struct str pod_uid);
/* Declares that the pod no longer needs its volumes. They are unmounted in the background. */
void csi_release(struct csi *c, struct str pod_uid);
/* Returns whether a volume may still be mounted for the pod. As in the kubelet, a staging mount does not count. */
bool csi_is_mounted(struct csi *c, struct str pod_uid);
/* Calls `fn` with the pod's UID for each volume that a pod has not released. `fn` must not call csi_* functions. */
void csi_each_pod(struct csi *c, void (*fn)(void *ctx, struct str pod_uid), void *ctx);

/* Appends the array for the Node's status.volumesInUse, which lists the PersistentVolumes that may be mounted on this
 * node. The masters neither detach nor release those volumes. */
void csi_put_in_use(struct csi *c, struct buf *out);

struct csi_stats {
    bool known; /* The volume's driver has reported these statistics. */
    uint64_t size, free, used, inodes, inodes_free;
};
/* Copies the latest usage statistics of a pod's claim to *out. Returns false if the claim has no CSI volume here. */
bool csi_measure(struct csi *c, struct str pod_uid, struct str claim, struct csi_stats *out);
/* Removes the node's own files from its kubelet directory, after csi_root_wipe. Files that drivers or an earlier
 * kubelet have stored there are kept. */
void csi_root_remove(const char *dir);
