/* Mounts the root file system of a container that containerd has created, read-only and without starting the container.
 * CRI cannot do that, so this uses containerd's native API on the same socket. The call blocks. */
#pragma once

#include "node/cri/cri.h"

/* Mounts the container's root file system at `target`, which must be an existing directory. Returns E_UNSUPPORTED if
 * the snapshotter uses neither plain directories nor overlayfs. After a failure, nothing is mounted at the target. */
int snapshot_mount(const struct cri *c, const char *container_id, const char *target,
                   struct error *err);

/* The layer directories of an overlay mount, from the top layer down. */
struct overlay_layers {
    struct buf parent; /* The common parent directory of all layers. */
    /* The options for a read-only mount of the layers. In their paths, the caller's `prefix` replaces `parent`. */
    struct buf options;
};
/* Converts containerd's overlay mount into options whose paths start with `prefix`. Mount options must fit into one
 * memory page, which the full paths of an image with many layers would exceed. Returns E_UNSUPPORTED if the mount has
 * no layers. The function does no I/O. */
MUST_CHECK int overlay_layers_read(const Cri__SnapshotMount *mount, const char *prefix,
                                   struct overlay_layers *out, struct error *err);
void overlay_layers_free(struct overlay_layers *layers);
