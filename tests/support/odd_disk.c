/* A library for LD_PRELOAD that changes how the disk appears to a master. While the file $ODD_DISK_SLOW exists, every
 * sync takes 200 ms. If ODD_DISK_NFS is set, every filesystem claims to be NFS. */
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

static void odd_disk_wait(void)
{
    const char *path = getenv("ODD_DISK_SLOW");
    if (path && access(path, F_OK) == 0) usleep(200 * 1000);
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
