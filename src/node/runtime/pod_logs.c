#include "node/runtime/pod_logs.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

enum {
    /* Logs are created on or copied to a file system only if this much space remains, enough for one container. */
    FREE_MIN = 64 << 20,
    CLOSE_TRIES = 20,
    CLOSE_STEP_MS = 50,
};

int64_t pod_logs_size(const char *dir)
{
    DIR *d = opendir(dir);
    struct dirent *entry;
    int64_t bytes = 0;
    while (d && (entry = readdir(d))) {
        struct stat st;
        if (!strcmp(entry->d_name, ".") || !strcmp(entry->d_name, "..")) continue;
        mem_auto char *path = mem_printf("%s/%s", dir, entry->d_name);
        if (lstat(path, &st) < 0) continue;
        bytes += S_ISDIR(st.st_mode) ? pod_logs_size(path) : (int64_t)st.st_blocks * 512;
    }
    if (d) closedir(d);
    return bytes;
}

/* --- copying to another file system --- */

/* The kernel grants a read lease only on a file that no process has open for writing. */
static bool has_writer(int fd)
{
    /* A lease that is broken raises a signal, and the default one, SIGIO, would end the agent. */
    (void)fcntl(fd, F_SETSIG, SIGURG);
    if (fcntl(fd, F_SETLEASE, F_RDLCK) < 0) return errno == EAGAIN;
    (void)fcntl(fd, F_SETLEASE, F_UNLCK);
    return false;
}

/* The runtime opens the new file before it has finished writing to the old one. */
static int wait_until_closed(int fd, const char *path, struct error *err)
{
    for (int tries = 0; has_writer(fd); tries++) {
        if (tries == CLOSE_TRIES)
            return error_set(err, E_BUSY, "the runtime still writes to %s", path);
        (void)usleep(CLOSE_STEP_MS * 1000);
    }
    return 0;
}

/* Copies the file to a name that neither collectors nor `kubectl logs` read, with its mode and its times. */
static int copy_to(int from, const struct stat *st, const char *path, struct error *err)
{
    int to = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (to < 0) return files_errno(err, "create", path);
    ssize_t n;
    do n = sendfile(to, from, NULL, 1 << 20);
    while (n > 0 || (n < 0 && errno == EINTR));
    const struct timespec times[] = {st->st_atim, st->st_mtim};
    bool done =
        n == 0 && fchmod(to, st->st_mode & 0777) == 0 && futimens(to, times) == 0 && fsync(to) == 0;
    int rc = done ? 0 : files_errno(err, "write", path);
    close(to);
    return rc;
}

static bool is_copy_of(const char *path, const struct stat *original)
{
    struct stat st;
    return lstat(path, &st) == 0 && st.st_size == original->st_size &&
           st.st_mtim.tv_sec == original->st_mtim.tv_sec &&
           st.st_mtim.tv_nsec == original->st_mtim.tv_nsec;
}

/* Returns the path for the copy of a file. If the runtime has already begun a new N.log, the old one is named like a
 * rotated file, with a time after those of the rotated files that the old directory has. */
static char *copy_path(const char *from, const char *dir, const char *name, const struct stat *st)
{
    char *path = mem_printf("%s/%s", dir, name);
    if (!str_ends(str_of(name), ".log")) return path;
    bool taken = path_exists(path) && !is_copy_of(path, st);
    for (time_t at = st->st_mtim.tv_sec; taken; at++) {
        char stamp[32];
        struct tm t;
        strftime(stamp, sizeof stamp, "%Y%m%d-%H%M%S", gmtime_r(&at, &t));
        mem_auto char *sibling = mem_printf("%s.%s", from, stamp);
        mem_free(path);
        path = mem_printf("%s/%s.%s", dir, name, stamp);
        taken = path_exists(sibling) || (path_exists(path) && !is_copy_of(path, st));
    }
    return path;
}

static int file_transfer(const char *from, const char *dir, const char *name, struct error *err)
{
    mem_auto char *temporary = mem_printf("%s/.copy", dir);
    struct stat st = {0};
    int fd = open(from, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return files_errno(err, "open", from);
    int rc = wait_until_closed(fd, from, err);
    if (rc == 0 && fstat(fd, &st) < 0) rc = files_errno(err, "read", from);
    if (rc == 0 && st.st_size > 0) {
        rc = copy_to(fd, &st, temporary, err);
        mem_auto char *path = copy_path(from, dir, name, &st);
        if (rc == 0 && rename(temporary, path) < 0) rc = files_errno(err, "create", path);
        if (rc == 0) rc = files_sync_dir(dir, err);
        if (rc < 0) (void)unlink(temporary);
    } else if (rc == 0) {
        /* An empty file is not worth a rotated name, but a run without output must keep its log. */
        mem_auto char *path = mem_printf("%s/%s", dir, name);
        if (mknod(path, S_IFREG | (st.st_mode & 0777), 0) < 0 && errno != EEXIST)
            rc = files_errno(err, "create", path);
    }
    close(fd);
    return rc < 0 ? rc : files_remove(from, err);
}

/* Moves the contents of a pod's or a container's directory into `to`, and removes `from`. */
static int dir_transfer(const char *from, const char *to, struct error *err)
{
    DIR *d = opendir(from);
    if (!d) return files_errno(err, "read", from);
    int rc = path_make_dir(to, 0755, err);
    for (struct dirent *entry; rc == 0 && (entry = readdir(d));) {
        struct stat st;
        mem_auto char *path = mem_printf("%s/%s", from, entry->d_name);
        mem_auto char *below = mem_printf("%s/%s", to, entry->d_name);
        if (entry->d_name[0] == '.' || lstat(path, &st) < 0) continue;
        if (S_ISDIR(st.st_mode)) rc = dir_transfer(path, below, err);
        if (S_ISREG(st.st_mode)) rc = file_transfer(path, to, entry->d_name, err);
    }
    closedir(d);
    if (rc == 0) path_remove_tree(from);
    return rc;
}

/* Creates the containers' directories of `from` in `to`. CRI-O's monitor exits if it reopens a log without one. */
static int dirs_mirror(const char *from, const char *to, struct error *err)
{
    DIR *d = opendir(from);
    if (!d) return files_errno(err, "read", from);
    int rc = 0;
    for (struct dirent *entry; rc == 0 && (entry = readdir(d));) {
        struct stat st;
        mem_auto char *below = mem_printf("%s/%s", to, entry->d_name);
        if (entry->d_name[0] != '.' && fstatat(dirfd(d), entry->d_name, &st, 0) == 0 &&
            S_ISDIR(st.st_mode))
            rc = path_make_dir(below, 0755, err);
    }
    closedir(d);
    return rc;
}

static int check_space(const char *target, int64_t more, struct error *err)
{
    mem_auto char *pods = mem_strndup(target, (size_t)(strrchr(target, '/') - target) + 1);
    struct statvfs disk;
    if (statvfs(pods, &disk) < 0) return files_errno(err, "read", pods);
    uint64_t needed = FREE_MIN + (uint64_t)more;
    if (!disk.f_blocks || (uint64_t)disk.f_bavail * disk.f_frsize >= needed) return 0;
    return error_set(err, E_FULL,
                     "%s has less than %d MiB of free space; make room there, or give the node "
                     "another --pod-logs-dir",
                     pods, (int)(needed >> 20));
}

/* An administrator may have mounted or linked the node's own log directory at PODS. */
static bool is_in_place(const struct pod_logs_move *m)
{
    struct stat entry, target;
    return lstat(m->entry, &entry) == 0 && stat(m->target, &target) == 0 &&
           entry.st_dev == target.st_dev && entry.st_ino == target.st_ino;
}

/* Unlike a directory that is moved there, a new one inherits the group, the ACL and the SELinux label of PODS. */
static int target_create(const struct pod_logs_move *m, struct error *err)
{
    int rc = check_space(m->target, 0, err);
    if (rc == 0) rc = path_make_dir(m->target, 0755, err);
    if (rc == 0 && !is_in_place(m) && symlink(m->target, m->entry) < 0)
        rc = files_errno(err, "create", m->entry);
    return rc;
}

static int copy_begin(const struct pod_logs_move *m, struct error *err)
{
    int rc = check_space(m->target, pod_logs_size(m->entry), err);
    if (rc == 0) rc = path_make_dir(m->target, 0755, err);
    return rc < 0 ? rc : relocate_move(m->entry, m->waiting, m->target, err);
}

static int copy_finish(const struct pod_logs_move *m, struct error *err)
{
    if (rmdir(m->waiting) == 0) return 0;
    int rc = dirs_mirror(m->waiting, m->target, err);
    if (rc == 0) rc = m->reopen(m->ctx, err);
    return rc < 0 ? rc : dir_transfer(m->waiting, m->target, err);
}

int pod_logs_move(const struct pod_logs_move *m, struct error *err)
{
    /* After an upgrade, all pods move at once. They take turns, so that each sees the space that the others left. */
    static pthread_mutex_t copying = PTHREAD_MUTEX_INITIALIZER;
    struct stat st;
    if (lstat(m->entry, &st) < 0) return target_create(m, err);
    if (is_in_place(m)) return 0;
    bool begins = S_ISDIR(st.st_mode) && relocate_move(m->entry, m->target, m->target, NULL) < 0;
    if (!begins && (lstat(m->waiting, &st) < 0 || !S_ISDIR(st.st_mode))) return 0;
    pthread_mutex_lock(&copying);
    int rc = begins ? copy_begin(m, err) : 0;
    if (rc == 0) rc = copy_finish(m, err);
    pthread_mutex_unlock(&copying);
    return rc;
}

/* --- the links --- */

static char *run_log(const struct pod_logs_run *run)
{
    return mem_printf("%s/%s/%u.log", run->dir, run->container, run->attempt);
}

int pod_logs_link(const char *links, const struct pod_logs_run *run, struct error *err)
{
    mem_auto char *log = run_log(run);
    mem_auto char *name = mem_printf("%s_%s_%s-%s", run->pod, run->ns, run->container, run->id);
    /* The kubelet shortens a long name in the same way. */
    mem_auto char *link = mem_printf("%s/%.*s.log", links, NAME_MAX - (int)strlen(".log"), name);
    if (!path_exists(log)) return 0;
    int rc = path_make_dir(links, 0755, err);
    if (rc == 0 && symlink(log, link) < 0 && errno != EEXIST) rc = files_errno(err, "create", link);
    return rc;
}

/* Removes links to files below `dir`: all of them if `log` is NULL, and otherwise those that are broken or lead to
 * `log`. */
static void links_remove(const char *links, const char *dir, const char *log)
{
    mem_auto char *prefix = mem_printf("%s/", dir);
    DIR *d = opendir(links);
    for (struct dirent *entry; d && (entry = readdir(d));) {
        char target[PATH_MAX];
        ssize_t n = readlinkat(dirfd(d), entry->d_name, target, sizeof target - 1);
        if (n <= 0) continue;
        target[n] = '\0';
        if (!str_starts(str_of(target), prefix)) continue;
        if (!log || strcmp(target, log) == 0 || !path_exists(target))
            (void)unlinkat(dirfd(d), entry->d_name, 0);
    }
    if (d) closedir(d);
}

void pod_logs_unlink_earlier(const char *links, const struct pod_logs_run *run)
{
    mem_auto char *dir = mem_printf("%s/%s", run->dir, run->container), *log = run_log(run);
    links_remove(links, dir, log);
}

void pod_logs_remove(const char *links, const char *dir)
{
    links_remove(links, dir, NULL);
    path_remove_tree(dir);
}
