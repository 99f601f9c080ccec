/* Helpers that the reader and the writer of block files share. */
#include "store/blocks/block_file.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/mem.h"

#include <assert.h>
#include <errno.h>
#include <unistd.h>

static_assert(sizeof(struct block_entry) == 40, "no padding: every byte is checked");
static_assert(sizeof(struct block_trailer) == 112, "no padding: every byte is checked");

int block_read_exactly(int fd, void *bytes, size_t n, uint64_t offset, const char *name,
                       struct error *err)
{
    for (size_t have = 0; have < n;) {
        ssize_t got = pread(fd, (char *)bytes + have, n - have, (off_t)(offset + have));
        if (got < 0 && errno == EINTR) continue;
        if (got < 0) return files_errno(err, "read", name);
        if (got == 0) return error_set(err, E_CORRUPT, "%s: the file is too short", name);
        have += (size_t)got;
    }
    return 0;
}

int block_range_crc(int fd, uint64_t from, uint64_t to, uint32_t *out, const char *name,
                    struct error *err)
{
    enum { CHUNK_BYTES = 1 << 20 };
    size_t most = to - from < CHUNK_BYTES ? (size_t)(to - from) : CHUNK_BYTES;
    mem_auto char *chunk = mem_alloc(most + 1);
    for (*out = 0; from < to; from += most) {
        size_t n = to - from < most ? (size_t)(to - from) : most;
        int rc = block_read_exactly(fd, chunk, n, from, name, err);
        if (rc) return rc;
        *out = crc32c(*out, chunk, n);
    }
    return 0;
}

uint32_t block_trailer_crc(const struct block_trailer *t)
{
    return crc32c(0, t, offsetof(struct block_trailer, crc));
}
