#include "history/index/chunk_file.h"

#include "base/background.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "history/index/index_groups.h"
#include "history/index/vitals.h"
#include "node/host/tree_walk.h"
#include "store/discard.h"
#include "store/room.h"

#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>
#include <zstd.h>

enum { CHUNK_BYTES_MAX = 32 << 20 };

static pthread_mutex_t chunk_files_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint_fast64_t chunk_epoch;

void chunk_file_pack(struct chunk_file *f, struct buf sections[CHUNK_SECTIONS])
{
    ZSTD_CCtx *context = ZSTD_createCCtx();
    if (!context) abort(); /* Running out of memory is fatal. */
    chunk_file_free(f);
    for (int i = 0; i < CHUNK_SECTIONS; buf_free(&sections[i++])) {
        background_yield();
        size_t n = sections[i].len, bound = ZSTD_compressBound(n);
        char *place = buf_reserve(&f->bytes, bound);
        size_t size = n ? ZSTD_compressCCtx(context, place, bound, sections[i].data, n, 1) : 0;
        if (ZSTD_isError(size)) abort();
        f->head.crc[i] = crc32c(0, place, size);
        f->head.plain[i + 1] = f->head.plain[i] + (uint32_t)n;
        f->head.packed[i + 1] = (uint32_t)(f->bytes.len += size);
    }
    ZSTD_freeCCtx(context);
}

bool chunk_file_unpack(const struct chunk_file *f, struct chunk_sections s, struct buf *out)
{
    const struct chunk_head *h = &f->head;
    size_t size = h->plain[s.end] - h->plain[s.first];
    buf_clear(out);
    char *place = buf_reserve(out, size);
    if (size && ZSTD_decompress(place, size, f->bytes.data + (h->packed[s.first] - f->skipped),
                                h->packed[s.end] - h->packed[s.first]) != size)
        return false;
    out->len = size;
    return true;
}

static char *chunk_path(const struct past_log *log, uint64_t chunk)
{
    return mem_printf("%s/%" PRIu64 ".vitals", past_index_vitals(log->index)->dir, chunk);
}

/* The start of the log counts too, because a backfill may add to the oldest chunk. */
static uint64_t chunk_checksum(const struct past_log *log, uint64_t chunk,
                               const struct chunk_head *h)
{
    uint64_t start = chunk == vitals_chunk_of(log->first_revision) ? log->first_revision : 0;
    uint64_t seed = index_part_seed(&(struct index_place){.cluster = log->cluster}, chunk);
    return XXH3_64bits_withSeed((const char *)h + sizeof h->checksum,
                                sizeof *h - sizeof h->checksum,
                                seed + (start << 8) + VITALS_FORMAT);
}

bool chunk_read_sections(int fd, struct chunk_sections s, struct chunk_file *f)
{
    const uint32_t *at = f->head.packed, *plain = f->head.plain;
    for (int i = 1; i <= CHUNK_SECTIONS; i++)
        if (at[i] < at[i - 1] || plain[i] < plain[i - 1] || (at[i] | plain[i]) >= CHUNK_BYTES_MAX)
            return false;
    f->skipped = at[s.first];
    size_t size = at[s.end] - f->skipped;
    char *place = buf_reserve(&f->bytes, size);
    bool is_good = pread(fd, place, size, (off_t)(sizeof f->head + f->skipped)) == (ssize_t)size;
    for (unsigned i = s.first; is_good && i < s.end; i++)
        is_good = crc32c(0, place + (at[i] - f->skipped), at[i + 1] - at[i]) == f->head.crc[i];
    f->bytes.len = size;
    return is_good;
}

void chunk_file_read(struct past_log *log, uint64_t chunk, struct chunk_sections s,
                     struct chunk_file *f)
{
    mem_auto char *path = log->index ? chunk_path(log, chunk) : NULL;
    int fd = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0) return;
    bool is_good = pread(fd, &f->head, sizeof f->head, 0) == (ssize_t)sizeof f->head &&
                   f->head.checksum == chunk_checksum(log, chunk, &f->head) &&
                   chunk_read_sections(fd, s, f);
    close(fd);
    if (is_good) return;
    chunk_file_free(f);
    chunk_files_discard(past_index_vitals(log->index)->dir, chunk, chunk, NULL);
}

uint64_t chunk_files_epoch(void)
{
    return atomic_load(&chunk_epoch);
}

void chunk_file_write(struct past_log *log, uint64_t chunk, uint64_t epoch, struct chunk_file *f)
{
    if (!log->index || !store_index_may_grow(log->store)) return;
    mem_auto char *path = chunk_path(log, chunk);
    buf_auto struct buf all = BUF_INIT;
    f->head.checksum = chunk_checksum(log, chunk, &f->head);
    buf_append(&all, &f->head, sizeof f->head);
    buf_append(&all, f->bytes.data, f->bytes.len);
    pthread_mutex_lock(&chunk_files_lock);
    if (epoch == chunk_files_epoch() && !files_make_dir(past_index_vitals(log->index)->dir, NULL))
        files_replace(path, all.data, all.len, 0600, false, NULL);
    pthread_mutex_unlock(&chunk_files_lock);
}

static int discard_suffix(const char *dir, const char *suffix, uint64_t first, uint64_t last,
                          struct error *err)
{
    mem_auto uint64_t *numbers = NULL;
    size_t count = 0, discarded = 0;
    int rc = files_numbers(dir, suffix, &numbers, &count, err);
    for (size_t i = 0; !rc && i < count && numbers[i] <= last; i++) {
        if (numbers[i] < first) continue;
        mem_auto char *path = mem_printf("%s/%" PRIu64 "%s", dir, numbers[i], suffix);
        store_discard(path);
        rc = files_remove(path, err); /* This reports a file that is still there. */
        discarded++;
    }
    if (!rc && discarded) rc = files_sync_dir(dir, err);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int discard_locked(const char *dir, uint64_t first, uint64_t last, struct error *err)
{
    int rc = discard_suffix(dir, ".vitals", first, last, err);
    if (!rc) rc = discard_suffix(dir, ".vitals.tmp", 0, UINT64_MAX, err);
    atomic_fetch_add(&chunk_epoch, 1);
    return rc;
}

int chunk_files_discard(const char *dir, uint64_t first, uint64_t last, struct error *err)
{
    pthread_mutex_lock(&chunk_files_lock);
    int rc = discard_locked(dir, first, last, err);
    pthread_mutex_unlock(&chunk_files_lock);
    return rc;
}

/* The lock is held throughout, or else a new file could be deleted without being overwritten. */
void index_files_discard(const char *data_dir)
{
    mem_auto char *dir = mem_printf("%s/past-index", data_dir);
    struct error err = {0};
    pthread_mutex_lock(&chunk_files_lock);
    (void)discard_locked(dir, 0, UINT64_MAX, NULL); /* The next call reports what remains. */
    if (tree_erase(dir, &err)) trace_warn("past", "the history index stays: %s", err.text);
    pthread_mutex_unlock(&chunk_files_lock);
}
