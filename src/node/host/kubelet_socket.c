#include "node/host/kubelet_socket.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define PUBLIC_SOCKET "kubelet.sock"
#define OWN_SOCKET    "logship.sock"

bool kubelet_socket_is_foreign(const char *dir)
{
    mem_auto char *public = mem_printf("%s/" PUBLIC_SOCKET, dir);
    mem_auto char *own = mem_printf("%s/" OWN_SOCKET, dir);
    struct stat found, ours;
    return lstat(public, &found) == 0 && (lstat(own, &ours) < 0 || ours.st_ino != found.st_ino);
}

/* The public name goes first, so that it is never left without the other one. */
void kubelet_socket_remove(const char *dir)
{
    mem_auto char *public = mem_printf("%s/" PUBLIC_SOCKET, dir);
    mem_auto char *own = mem_printf("%s/" OWN_SOCKET, dir);
    if (!kubelet_socket_is_foreign(dir)) (void)unlink(public);
    (void)unlink(own);
}

int kubelet_socket_listen(const char *dir, int *fd, struct error *err)
{
    int rc = path_make_dir(dir, 0750, err);
    if (rc < 0) return rc;
    DIR *d = opendir(dir);
    if (!d) return files_errno(err, "open", dir);
    int at = dirfd(d);
    struct stat st;
    kubelet_socket_remove(dir);
    for (const struct dirent *entry; (entry = readdir(d));)
        if (fstatat(at, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISSOCK(st.st_mode))
            (void)unlinkat(at, entry->d_name, 0);
    /* The directory's own path may be too long for the address of a socket. */
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/" OWN_SOCKET, at);
    int made = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* A plugin can mount any file into containers, so only the owner may connect, whatever the umask is. */
    if (made < 0 || bind(made, (struct sockaddr *)&address, sizeof address) < 0 ||
        fchmodat(at, OWN_SOCKET, 0755, 0) < 0 || listen(made, SOMAXCONN) < 0 ||
        linkat(at, OWN_SOCKET, at, PUBLIC_SOCKET, 0) < 0)
        rc = files_errno(err, "create " PUBLIC_SOCKET " in", dir);
    if (rc < 0 && made >= 0) close(made);
    if (rc == 0) *fd = made;
    closedir(d);
    return rc;
}
