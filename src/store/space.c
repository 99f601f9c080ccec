/* Tracks free disk space and manages the ballast, a file of reserved space that is deleted when the disk is full. */
#include "store/marks.h"
#include "store/room.h"
#include "store/store_internal.h"

#include "base/trace.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum {
    SPACE_LOW = 64 << 20,
    SPACE_NONE = 1 << 20,
    SPACE_STEP_MAX = 1 << 20,
    SPACE_STEP_MIN = 64 << 10
};

static bool space_read(const char *dir, uint64_t *free_bytes, uint64_t *all)
{
    struct statvfs fs;
    if (statvfs(dir, &fs)) return false;
    *free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
    *all = (uint64_t)fs.f_blocks * fs.f_frsize;
    return true;
}

/* Returns the threshold below which free space counts as low: 64 MiB, or a fifth of the disk if that is less. */
static uint64_t space_limit(uint64_t all)
{
    return all / 5 < SPACE_LOW ? all / 5 : SPACE_LOW;
}

bool space_is_exhausted(const char *dir)
{
    uint64_t left, all;
    return space_read(dir, &left, &all) && left < SPACE_NONE;
}

uint64_t store_room(uint64_t free_bytes, uint64_t disk_bytes)
{
    uint64_t kept = space_limit(disk_bytes) + space_limit(disk_bytes) / 8;
    return !disk_bytes ? UINT64_MAX : free_bytes > kept ? free_bytes - kept : 0;
}

void store_lend_reserve(struct store *s, bool is_lent)
{
    s->reserve_is_lent = is_lent;
}

uint64_t space_loan(const struct store *s, uint64_t disk_bytes)
{
    return s->reserve_is_lent ? space_limit(disk_bytes) / 2 : 0;
}

int store_check_room(struct store *s, uint64_t bytes, const char *purpose, struct error *err)
{
    struct store_usage disk = store_usage(s);
    uint64_t room =
        store_room(disk.disk_free_bytes + space_loan(s, disk.disk_bytes), disk.disk_bytes);
    if (bytes <= room) return 0;
    s->shortage = bytes - room;
    return error_set(err, E_FULL,
                     "not enough disk space to %s, which needs %llu MiB above the reserve", purpose,
                     room_mib(bytes));
}

bool store_index_may_grow(struct store *s)
{
    uint64_t left, all;
    return !space_read(s->dir, &left, &all) || !all ||
           left >= 3 * space_limit(all) + s->index_margin;
}

uint64_t store_take_shortage(struct store *s)
{
    uint64_t left, all, shortage = atomic_exchange(&s->shortage, 0);
    return space_read(s->dir, &left, &all) && left < space_limit(all) * 3 / 2 ? 1 : shortage;
}

void store_widen_index_margin(struct store *s, uint64_t bytes)
{
    s->index_margin += bytes;
}

/* Compression takes at most half of the result. It frees space, so it may use the reserve once that is in use. */
uint64_t space_free_bytes(const struct store *s)
{
    uint64_t left, all;
    if (!space_read(s->dir, &left, &all) || !all) return UINT64_MAX;
    uint64_t twice = 2 * store_room(left, all);
    return store_space_is_low(left, all) || left < twice ? left : twice;
}

/* A commit into blocks that were allocated but never written waits for the filesystem's journal, and therefore for all
 * other writers on that filesystem. Writing zeros to the blocks beforehand avoids that wait. With three stores on one
 * ext4 filesystem, bench_store achieves two to five times as many commits. */
static int space_zero(int fd, uint64_t from, uint64_t to, const char *name, struct error *err)
{
    static const char zeros[64 << 10];
    while (from < to) {
        size_t n = to - from < sizeof zeros ? (size_t)(to - from) : sizeof zeros;
        int rc = files_write_at(fd, zeros, n, from);
        if (rc) {
            errno = -rc;
            return files_errno(err, "extend", name);
        }
        from += n;
    }
    return 0;
}

/* On a full disk, LMDB reports a short write as EIO. Allocating the blocks before LMDB writes distinguishes a full disk
 * from a broken one. If the filesystem does not support fallocate, the file length is still set, because readers treat
 * a file that is shorter than its pages as damaged. */
int space_reserve(struct store *s, struct segment *seg, size_t bytes, struct error *err)
{
    MDB_envinfo info;
    MDB_stat stat;
    struct stat st;
    int fd;
    mdb_env_info(seg->env, &info);
    mdb_env_stat(seg->env, &stat);
    mdb_env_get_fd(seg->env, &fd);
    if (fstat(fd, &st)) return files_errno(err, "read the size of", seg->name);
    uint64_t end = (uint64_t)(info.me_last_pgno + 1) * stat.ms_psize;
    /* `bytes` assumes pages of 4 KiB. LMDB uses larger ones if the kernel does, and a record can waste half of one. */
    if (stat.ms_psize > 4096) bytes *= 2;
    uint64_t need = end + bytes + bytes / 8 + 32 * stat.ms_psize;
    if (need <= (uint64_t)st.st_size) return 0;
    uint64_t step = s->segment_bytes / 32;
    if (step > SPACE_STEP_MAX) step = SPACE_STEP_MAX;
    if (step < SPACE_STEP_MIN) step = SPACE_STEP_MIN;
    uint64_t size = (need + step - 1) / step * step;
    if (!s->no_sync) {
        if (fallocate(fd, 0, st.st_size, (off_t)(size - (uint64_t)st.st_size)) == 0)
            return space_zero(fd, (uint64_t)st.st_size, size, seg->name, err);
        if (errno != EOPNOTSUPP && errno != ENOSYS) return files_errno(err, "extend", seg->name);
    }
    if (ftruncate(fd, (off_t)size) == 0) return 0;
    return files_errno(err, "extend", seg->name);
}

void space_ballast_fill(struct store *s)
{
    mem_auto char *path = mem_printf("%s/ballast", s->dir);
    struct stat st;
    uint64_t left, all;
    if (stat(path, &st) == 0 && (size_t)st.st_size == s->ballast_bytes) {
        s->ballast_spent = false;
        return;
    }
    s->ballast_spent = true;
    if (!space_read(s->dir, &left, &all) || left < space_limit(all) + s->ballast_bytes) return;
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return;
    if (posix_fallocate(fd, 0, (off_t)s->ballast_bytes) == 0) {
        s->ballast_spent = false;
        store_mark(STORE_MARK_ballast_refilled);
    } else
        unlink(path);
    close(fd);
}

bool space_ballast_release(struct store *s)
{
    if (s->ballast_spent) return false;
    mem_auto char *path = mem_printf("%s/ballast", s->dir);
    s->ballast_spent = true;
    store_mark(STORE_MARK_ballast_released);
    return unlink(path) == 0;
}

bool store_space_is_low(uint64_t free_bytes, uint64_t disk_bytes)
{
    return free_bytes < space_limit(disk_bytes);
}

struct store_usage store_usage(struct store *s)
{
    struct store_usage usage = {.ballast_spent = !s->read_only && s->ballast_spent};
    if (space_read(s->dir, &usage.disk_free_bytes, &usage.disk_bytes)) {
        usage.low = store_space_is_low(usage.disk_free_bytes + space_loan(s, usage.disk_bytes),
                                       usage.disk_bytes);
        usage.scarce = usage.disk_free_bytes < space_limit(usage.disk_bytes) / 4;
    }
    return usage;
}
