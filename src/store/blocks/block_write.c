/* Writes a block file. */
#include "store/blocks/block_file.h"

#include "base/background.h"
#include "base/digest.h"
#include "base/files.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

enum {
    /* A dictionary holds at most this many samples, and at most a 64th of the data. A larger one would compress
     * slightly better, but the first read of a file has to decompress it. */
    SAMPLES_MAX = 32,
    SAMPLED_SHARE = 64,
    WRITE_BYTES = 1 << 20,
};

struct block_writer {
    int fd;
    const char *path;
    int level;
    bool sync;
    uint64_t free_bytes;
    uint64_t written;   /* The size of the file. */
    struct buf pending; /* The bytes that follow, which have not been written yet. */
    struct buf table;
    struct block_trailer trailer;
    ZSTD_CCtx *context;
    ZSTD_CDict *dictionary;
};

uint64_t block_sample_distance(uint64_t data_bytes)
{
    const uint64_t least = (uint64_t)BLOCK_SAMPLE_BYTES * SAMPLED_SHARE;
    return data_bytes / SAMPLES_MAX > least ? data_bytes / SAMPLES_MAX : least;
}

static int writer_flush(struct block_writer *w, struct error *err)
{
    uint64_t size = w->written + w->pending.len, before = w->trailer.summary.uncompressed_bytes;
    if (size > before - before / 8)
        return error_set(err, E_TOOBIG, "compression would save too little");
    if (size > w->free_bytes / 2) return error_set(err, E_FULL, "no space for %s", w->path);
    int rc = files_write_at(w->fd, w->pending.data, w->pending.len, w->written);
    if (rc) {
        errno = -rc;
        return files_errno(err, "write", w->path);
    }
    w->written = size;
    buf_clear(&w->pending);
    return 0;
}

int block_writer_add(struct block_writer *w, struct block_label label, struct str bytes,
                     struct error *err)
{
    background_yield();
    size_t most = ZSTD_compressBound(bytes.n);
    char *place = buf_reserve(&w->pending, most);
    size_t n =
        w->dictionary
            ? ZSTD_compress_usingCDict(w->context, place, most, bytes.p, bytes.n, w->dictionary)
            : ZSTD_compressCCtx(w->context, place, most, bytes.p, bytes.n, w->level);
    if (ZSTD_isError(n))
        return error_set(err, E_INVALID, "cannot compress %s: %s", w->path, ZSTD_getErrorName(n));
    const struct block_entry entry = {.label = label,
                                      .offset = w->written + w->pending.len,
                                      .size = (uint32_t)bytes.n,
                                      .crc = crc32c(0, place, n)};
    buf_append(&w->table, &entry, sizeof entry);
    w->pending.len += n;
    return w->pending.len >= WRITE_BYTES ? writer_flush(w, err) : 0;
}

/* The dictionary starts with zeros, so that zstd never mistakes a sample for the header of a trained dictionary. */
static int writer_add_dictionary(struct block_writer *w, struct str samples, struct error *err)
{
    static const char zeros[8];
    buf_auto struct buf bytes = BUF_INIT;
    buf_append(&bytes, zeros, sizeof zeros);
    if (samples.n) buf_append(&bytes, samples.p, samples.n);
    int rc = block_writer_add(w, (struct block_label){0}, buf_str(&bytes), err);
    w->dictionary = ZSTD_createCDict(bytes.data, bytes.len, w->level);
    if (!w->dictionary) abort(); /* Running out of memory is fatal. */
    return rc;
}

int block_writer_open(const struct block_writer_options *options, struct block_writer **out,
                      struct error *err)
{
    struct stat st;
    struct block_writer *w = *out = mem_new(struct block_writer);
    w->path = options->path;
    w->level = options->level;
    w->sync = options->sync;
    w->free_bytes = options->free_bytes;
    w->trailer = (struct block_trailer){.summary = options->summary, .format = BLOCK_FORMAT};
    w->context = ZSTD_createCCtx();
    if (!w->context) abort();
    w->fd = open(w->path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (w->fd < 0 || fstat(w->fd, &st)) return files_errno(err, "create", w->path);
    w->written = (uint64_t)st.st_size;
    int rc = block_range_crc(w->fd, 0, w->written, &w->trailer.prefix_crc, w->path, err);
    return rc ? rc : writer_add_dictionary(w, options->samples, err);
}

int block_writer_finish(struct block_writer *w, struct error *err)
{
    struct block_trailer *t = &w->trailer;
    t->table_offset = w->written + w->pending.len;
    t->entry_count = w->table.len / sizeof(struct block_entry);
    if (!block_file_size_is_possible(t->table_offset + w->table.len + sizeof *t))
        buf_putc(&w->table, 0);
    t->table_crc = crc32c(0, w->table.data, w->table.len);
    t->crc = block_trailer_crc(t);
    memcpy(t->magic, BLOCK_MAGIC, sizeof t->magic);
    buf_append(&w->pending, w->table.data, w->table.len);
    buf_append(&w->pending, t, sizeof *t);
    int rc = writer_flush(w, err);
    return !rc && w->sync && fsync(w->fd) ? files_errno(err, "sync", w->path) : rc;
}

void block_writer_free(struct block_writer *w)
{
    if (!w) return;
    if (w->fd >= 0) close(w->fd);
    ZSTD_freeCCtx(w->context);
    ZSTD_freeCDict(w->dictionary);
    buf_free(&w->pending);
    buf_free(&w->table);
    mem_free(w);
}
