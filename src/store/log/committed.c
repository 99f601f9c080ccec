/* The file `committed` holds the index up to which the log is known to be committed, followed by its bitwise complement
 * as a check. It is not synced, so it may lag. A second such pair, which older versions ignore, holds the first index
 * of the newest segment. */
#include "store/log/log_internal.h"

#include "base/clock.h"
#include "base/trace.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* Sets *out to 0 if the index is unknown. Returns false on a read error. */
static bool committed_read(const struct store *s, uint64_t *out, uint64_t *out_newest)
{
    uint64_t pairs[4] = {0};
    ssize_t n = s->committed_fd < 0 ? 0 : pread(s->committed_fd, pairs, sizeof pairs, 0);
    *out = pairs[0] == ~pairs[1] ? pairs[0] : 0;
    if (out_newest) *out_newest = pairs[2] == ~pairs[3] ? pairs[2] : 0;
    return n >= 0;
}

int committed_open(struct store *s, struct error *err)
{
    if (s->committed_fd >= 0) close(s->committed_fd);
    mem_auto char *path = mem_printf("%s/committed", s->dir);
    s->committed_fd = open(path, (s->read_only ? O_RDONLY : O_RDWR | O_CREAT) | O_CLOEXEC, 0600);
    if (s->committed_fd < 0 && !s->read_only) return files_errno(err, "open", path);
    uint64_t hint;
    if (!committed_read(s, &hint, &s->noted_newest)) return files_errno(err, "read", path);
    s->committed = hint;
    return 0;
}

void store_committed_set(struct store *s, uint64_t index)
{
    const uint64_t pair[2] = {index, ~index};
    s->committed = index;
    if (files_write_at(s->committed_fd, pair, sizeof pair, 0))
        trace_debug("store", "the committed index cannot be written");
}

uint64_t store_committed_get(struct store *s)
{
    uint64_t hint;
    if (s->read_only && committed_read(s, &hint, NULL)) s->committed = hint;
    return s->committed;
}

static int committed_write_newest(struct store *s, uint64_t first, struct error *err)
{
    const uint64_t pair[2] = {first, ~first}, began_us = clock_now_us();
    int rc = files_write_at(s->committed_fd, pair, sizeof pair, sizeof pair);
    if (rc) errno = -rc;
    if (rc || (!s->no_sync && fdatasync(s->committed_fd)))
        return files_errno(err, "write", "committed");
    sync_times_add(s, began_us, 1);
    s->noted_newest = first;
    return 0;
}

int committed_note_newest(struct store *s, uint64_t first, struct error *err)
{
    return !s->repairs && first >= s->noted_newest ? 0 : committed_write_newest(s, first, err);
}

int store_measure_sync(struct store *s, struct error *err)
{
    return committed_write_newest(s, s->noted_newest, err);
}
