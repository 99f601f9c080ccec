/* A library for LD_PRELOAD that changes how the disk appears to a master. While the file $ODD_DISK_SLOW exists, every
 * sync takes as many milliseconds as the file has bytes, or 200 if it is empty. If ODD_DISK_NFS is set, every
 * filesystem claims to be NFS. */
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

static void odd_disk_wait(void)
{
    const char *path = getenv("ODD_DISK_SLOW");
    struct stat file;
    if (path && stat(path, &file) == 0)
        usleep((useconds_t)(file.st_size ? file.st_size : 200) * 1000);
}

int fsync(int fd)
{
    odd_disk_wait();
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
    odd_disk_wait();
    return (int)syscall(SYS_fdatasync, fd);
}

/* LMDB writes its meta page through a descriptor that syncs. */
ssize_t pwrite(int fd, const void *bytes, size_t n, off_t offset)
{
    if (fcntl(fd, F_GETFL) & O_DSYNC) odd_disk_wait();
    return syscall(SYS_pwrite64, fd, bytes, n, offset);
}

int statfs(const char *path, struct statfs *out)
{
    int rc = (int)syscall(SYS_statfs, path, out);
    if (!rc && getenv("ODD_DISK_NFS")) out->f_type = NFS_SUPER_MAGIC;
    return rc;
}
