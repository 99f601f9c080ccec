/* Creates the file system on the blank device of a `local` volume. Formatting destroys data, so every doubt about the
 * device counts against it. */
#include "base/files.h"
#include "base/mem.h"
#include "node/host/exec.h"
#include "node/volumes/volumes_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

enum { FORMAT_MS = 30 * 60 * 1000, SIGNATURE_AREA = 4 << 20, CHUNK = 64 << 10 };

/* Two pods of one volume must not both find it blank. */
static pthread_mutex_t format_lock = PTHREAD_MUTEX_INITIALIZER;

/* wipefs reports no signature where it cannot read, so both ends of the device are read here. The exclusive open fails
 * if the device is mounted, or is part of an array or a volume group. */
static int check_unused_and_readable(const char *device, struct error *err)
{
    mem_auto char *chunk = mem_alloc(CHUNK);
    int fd = open(device, O_RDONLY | O_EXCL | O_CLOEXEC);
    if (fd < 0) return files_errno(err, "open", device);
    off_t size = lseek(fd, 0, SEEK_END);
    int rc = size > 0 ? 0 : error_set(err, E_IO, "%s has no size", device);
    for (off_t at = 0; rc == 0 && at < size; at += CHUNK) {
        if (at >= SIGNATURE_AREA && at < size - SIGNATURE_AREA) at = size - SIGNATURE_AREA;
        ssize_t wanted = size - at < CHUNK ? size - at : CHUNK;
        errno = EIO;
        if (pread(fd, chunk, (size_t)wanted, at) != wanted) rc = files_errno(err, "read", device);
    }
    close(fd);
    return rc;
}

static int format_if_blank(const char *device, const char *type, struct error *err)
{
    /* The run cannot be canceled, because half a file system would look like data to the next attempt. */
    const struct exec_options how = {.timeout_ms = FORMAT_MS};
    buf_auto struct buf signatures = BUF_INIT;
    int rc = exec_run(EXEC("wipefs", "--no-act", "--", device), NULL, &signatures, err);
    if (rc < 0 || signatures.len) return rc;
    rc = check_unused_and_readable(device, err);
    if (rc < 0) return rc;
    mem_auto char *program = mem_printf("mkfs.%s", type);
    bool is_ext = !strcmp(type, "ext3") || !strcmp(type, "ext4");
    /* A volume needs no blocks that are reserved for root. */
    return exec_run(is_ext ? EXEC(program, "-m0", device) : EXEC(program, device), &how, NULL, err);
}

int volume_format_if_blank(const char *device, struct str type, struct error *err)
{
    if (!type.n || str_is(type, "auto")) type = STR("ext4");
    mem_auto char *name = mem_strndup(type.p, type.n);
    if (strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789") != type.n)
        return error_set(err, E_INVALID, "fsType \"%s\" is not the name of a file system", name);
    pthread_mutex_lock(&format_lock);
    int rc = format_if_blank(device, name, err);
    pthread_mutex_unlock(&format_lock);
    return rc;
}
