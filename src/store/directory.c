/* Helpers for the files of a data directory: testing the lock, and removing the files that a crash left behind. */
#include "store/marks.h"
#include "store/repair.h"
#include "store/store_internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

bool store_is_in_use(const char *dir)
{
    mem_auto char *path = mem_printf("%s/lock", dir);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno != ENOENT;
    bool used = flock(fd, LOCK_SH | LOCK_NB) != 0;
    close(fd);
    return used;
}

bool store_is_stopped(const struct store *s)
{
    return !store_is_in_use(s->dir);
}

bool store_has_its_dir(const struct store *s)
{
    struct stat st;
    return !stat(s->dir, &st) && st.st_dev == s->device && st.st_ino == s->inode;
}

bool store_file_is_at(int fd, const char *path)
{
    struct stat opened, named;
    return fstat(fd, &opened) == 0 && stat(path, &named) == 0 && opened.st_ino == named.st_ino;
}

int store_remove_leftovers(const char *dir, const char *suffix, struct error *err)
{
    DIR *d = opendir(dir);
    if (!d) return files_errno(err, "read directory", dir);
    int rc = 0;
    for (struct dirent *e; !rc && (e = readdir(d));) {
        if (!str_ends(str_of(e->d_name), suffix)) continue;
        mem_auto char *path = mem_printf("%s/%s", dir, e->d_name);
        store_mark(STORE_MARK_leftover_swept);
        rc = files_remove(path, err);
    }
    closedir(d);
    return rc;
}
