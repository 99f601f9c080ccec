/* Mounts the root file system of a container that containerd has created, read-only and without
 * starting the container. The runtime interface cannot do that, so this uses containerd's own API
 * on the same socket. Blocking. */
#ifndef LOGSHIP_NODE_CRI_SNAPSHOTS_H
#define LOGSHIP_NODE_CRI_SNAPSHOTS_H

#include "node/cri/cri.h"

/* `target` is an existing directory. E_UNSUPPORTED: the snapshotter has neither directories nor
 * overlay file systems. The target is not mounted after a failure. */
int snapshot_mount(const struct cri *c, const char *container_id, const char *target,
                   struct error *err);

/* The directories of an overlay mount, from the top layer down. */
struct overlay_layers {
    struct buf parent; /* the directory that holds all of them */
    struct buf
        options; /* of a read-only mount; its paths begin with `prefix` in place of `parent` */
};
/* Pure. The options of a mount must fit into one page, which the full paths of an image with many
 * layers exceed. E_UNSUPPORTED: the mount names no layers. */
int overlay_layers_read(const Cri__SnapshotMount *mount, const char *prefix,
                        struct overlay_layers *out, struct error *err);
void overlay_layers_free(struct overlay_layers *layers);

#endif
