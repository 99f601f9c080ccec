/* Overwrites replaced files with zeros, so that values which are erased from the log do not stay in the filesystem's
 * free blocks. A file that compression replaces is overwritten too, because its values may be erased later. */
#include "store/store_internal.h"

#include "base/background.h"
#include "base/trace.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { STEP_BYTES = 512 << 10 };

enum readers { READERS_NONE, READERS_SOME, READERS_UNKNOWN };

/* The kernel grants a write lease only if the file is not open anywhere else, so a refused lease reveals readers. Some
 * filesystems have no leases. */
static enum readers find_readers(int fd)
{
    if (fcntl(fd, F_SETLEASE, F_WRLCK)) return errno == EAGAIN ? READERS_SOME : READERS_UNKNOWN;
    fcntl(fd, F_SETLEASE, F_UNLCK);
    return READERS_NONE;
}

/* Returns whether another process still has the file open after a wait of up to two seconds. */
static bool is_read_elsewhere(int fd)
{
    enum { TRIES = 20, PAUSE_NS = 100 * 1000 * 1000 };
    for (int i = 0; i < TRIES; i++) {
        if (find_readers(fd) != READERS_SOME) return false;
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    }
    return true;
}

/* Returns the size of a deleted file, or 0 if another hard link still refers to it. */
static off_t size_to_wipe(int fd)
{
    struct stat st;
    return fstat(fd, &st) || st.st_nlink ? 0 : st.st_size;
}

/* The zeros are synced in small steps, because a commit may have to wait for all pending writes of its filesystem. */
static void write_zeros(int fd, off_t size, const char *name)
{
    static const char zeros[1 << 16];
    int rc = 0;
    for (off_t at = 0; !rc && at < size; at += (off_t)sizeof zeros) {
        background_yield();
        if (at && at % STEP_BYTES == 0) rc = fdatasync(fd);
        if (!rc) rc = files_write_at(fd, zeros, sizeof zeros, (uint64_t)at);
    }
    if (rc || fdatasync(fd))
        trace_warn("store", "%s: the old file was removed, but could not be overwritten", name);
}

static void warn_of_reader(const char *name)
{
    trace_warn("store",
               "%s: the old file was removed, but not overwritten: another process is reading it",
               name);
}

void store_wipe(int fd, const char *name)
{
    off_t size = size_to_wipe(fd);
    if (!size) return;
    if (is_read_elsewhere(fd))
        warn_of_reader(name);
    else
        write_zeros(fd, size, name);
}

void store_discard(const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    unlink(path);
    if (fd < 0) return;
    store_wipe(fd, path);
    close(fd);
}

/* Freeing a large file at once can delay the log's syncs while the disk discards its blocks, so the file is truncated
 * in steps. If a step fails, closing the file frees the rest. */
static void free_gradually(int fd, off_t size)
{
    for (; size > STEP_BYTES && !ftruncate(fd, size - STEP_BYTES); size -= STEP_BYTES)
        background_yield();
}

/* Overwrites and closes the file, unless it has readers. Returns whether it was closed. */
static bool wipe_try(int fd, enum wipe_rule rule)
{
    off_t size = size_to_wipe(fd);
    enum readers readers = size ? find_readers(fd) : READERS_NONE;
    if (readers == READERS_SOME) return false;
    if (size && (readers == READERS_NONE || rule == WIPE_UNLESS_READ))
        write_zeros(fd, size, "compression");
    if (readers == READERS_NONE) free_gradually(fd, size);
    close(fd);
    return true;
}

void store_wipe_later(struct store *s, int fd, enum wipe_rule rule)
{
    if (s->is_scratch) close(fd);
    if (s->is_scratch || wipe_try(fd, rule)) return;
    pthread_mutex_lock(&s->unwiped_lock);
    bool fits = s->unwiped_count < COUNT_OF(s->unwiped);
    if (fits) s->unwiped[s->unwiped_count++] = fd;
    pthread_mutex_unlock(&s->unwiped_lock);
    if (fits) return;
    warn_of_reader("compression");
    close(fd);
}

void store_wipe_waiting(struct store *s)
{
    size_t kept = 0;
    pthread_mutex_lock(&s->unwiped_lock);
    for (size_t i = 0; i < s->unwiped_count; i++)
        if (!wipe_try(s->unwiped[i], WIPE_IF_UNREAD)) s->unwiped[kept++] = s->unwiped[i];
    s->unwiped_count = kept;
    pthread_mutex_unlock(&s->unwiped_lock);
}
