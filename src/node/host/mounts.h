/* Mounts of the node below a directory. Blocking. */
#ifndef LOGSHIP_NODE_MOUNTS_H
#define LOGSHIP_NODE_MOUNTS_H

#include "base/error.h"
#include "base/str.h"

struct mount_points {
    char **items;
    size_t count, cap;
};
/* The mount points in /proc/self/mountinfo that are the path or lie below it, the oldest first. Does
 * not touch the mounts, which could be those of a server that has died. */
void mount_points_find(const char *path, struct mount_points *out);
void mount_points_free(struct mount_points *m);
bool mount_points_has(const char *path); /* is something mounted there? */
bool mount_points_any(const char *path); /* is something mounted there, or below? */
/* Unmounts all of that, the newest first. Unlike mount_detach, it fails for a mount that is in use. */
int mount_points_unmount(const char *path, struct error *err);
/* Is it a network file system that is mounted there? Whoever touches one may wait for ever. */
bool mount_is_remote(const char *path);
bool mount_is_remote_in(struct str mountinfo, const char *path); /* the same for that text */
/* Do mounts that are made below the path propagate to other mount namespaces? */
bool mount_is_shared(const char *path);
/* The same as mount_points_find for the text of that file. */
void mount_points_parse(struct str mountinfo, const char *path, struct mount_points *out);

/* Detaches the mount at the path with all that is mounted below it, even if it is in use. What is
 * mounted at the same places of the original directory stays there, which a plain umount would undo
 * as well. Ignores a path that is no mount point. */
void mount_detach(const char *path);
void mount_detach_fd(int fd); /* an open mount point */

#endif
