/* Finds and removes the mounts under a directory of the node. The functions block. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <sys/types.h>

struct mount_points {
    char **items;
    size_t count, cap;
};
/* Lists the mount points in /proc/self/mountinfo that are at or under the path, oldest first. It does not access the
 * mounts themselves, because they may belong to a file server that is down. */
void mount_points_find(const char *path, struct mount_points *out);
void mount_points_free(struct mount_points *m);
/* Returns whether something is mounted exactly at the path. */
bool mount_points_has(const char *path);
/* Returns whether something is mounted at or under the path. */
bool mount_points_any(const char *path);
/* Unmounts everything at or under the path, newest first. Unlike mount_detach, it fails if a mount is in use. */
int mount_points_unmount(const char *path, struct error *err);
/* Returns whether an NFS file system is mounted at the path. Any access to such a mount may block forever. */
bool mount_is_remote(const char *path);
/* Returns the type of the file system on this device, or "" if the given contents of /proc/self/mountinfo lack it. */
struct str mount_type_of_device(struct str mountinfo, dev_t device);
/* Works like mount_is_remote, but on the given contents of /proc/self/mountinfo. */
bool mount_is_remote_in(struct str mountinfo, const char *path);
/* Returns whether mounts that are created under the path propagate to other mount namespaces. */
bool mount_is_shared(const char *path);
/* Works like mount_points_find, but on the given contents of /proc/self/mountinfo. */
void mount_points_parse(struct str mountinfo, const char *path, struct mount_points *out);

/* Detaches the mount at the path and all mounts under it, even if they are in use. For a bind mount, the corresponding
 * mounts under the source directory stay, whereas a plain umount would propagate to them. A path that is not a mount
 * point is ignored. */
void mount_detach(const char *path);
/* Works like mount_detach, but takes an open descriptor of the mount point. */
void mount_detach_fd(int fd);
