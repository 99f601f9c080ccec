/* The contract between masters and nodes for volumes of the logship.io/local-path provisioner. Each such volume is a
 * directory on one node. The masters create the PersistentVolume, and the node creates and removes the directory.
 *
 * A volume on the node n1 looks like this:
 *
 *   metadata.name          pvc-UID, where UID is that of the PersistentVolumeClaim
 *   metadata.annotations   pv.kubernetes.io/provisioned-by: logship.io/local-path
 *                          logship.io/node: n1              (the name of the Node object)
 *   spec.local.path        pvc-UID or DIRECTORY/pvc-UID     (relative to the node's volume directory)
 *   spec.nodeAffinity      kubernetes.io/hostname In [the label of n1]
 *   spec.claimRef          the claim for which the volume was created
 *
 * The path is relative, so it cannot refer to anything outside the node's volume directory. DIRECTORY is the
 * "directory" parameter of the StorageClass. An administrator creates that directory, usually to mount another disk on
 * it. The node does not create it; while it is missing, pods wait and report the reason. A local volume with an
 * absolute path is managed by its administrator, and Logship never creates or removes its directory.
 *
 * The lifecycle of a volume is:
 *
 *   1. The node creates pvc-UID when it first mounts the volume.
 *   2. When the claim is deleted, the volume's phase becomes Released. If the reclaim policy is Delete
 *      (local_path_should_delete), the node removes the directory if it exists, and then deletes the object with its
 *      UID as a precondition. The node retries until both steps have succeeded.
 *   3. If the Node object has been missing for longer than pods may outlive it (40 s), the masters delete the
 *      object instead. They also do so for simulated nodes, which have no directories.
 *
 * These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"

#define LOCAL_PATH_PROVISIONER "logship.io/local-path"
#define LOCAL_PATH_NODE        "logship.io/node"
#define PROVISIONED_BY         "pv.kubernetes.io/provisioned-by"

/* In the functions below, `volume` is a PersistentVolume, either as a complete Kubernetes object or as its body. */

/* Returns the volume's path relative to the node's volume directory. The path has one or two components made of a-z,
 * 0-9 and "-", and the last one starts with "pvc-". Returns an empty slice if this provisioner did not create the
 * volume. */
struct str local_path_directory(struct mp volume);
/* Returns the name of the node that holds the volume's directory, or an empty slice if this provisioner did not create
 * the volume. */
struct str local_path_node(struct mp volume);
/* Returns whether the volume has been released with the reclaim policy Delete, so that its directory and its object
 * should be deleted. `phase` is the volume's status.phase. */
bool local_path_should_delete(struct mp volume, struct str phase);
