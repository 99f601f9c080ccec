#include "store/log/wal.h"

#include "base/clock.h"
#include "base/trace.h"
#include "store/log/log_internal.h"
#include "store/marks.h"
#include "store/room.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    /* The file has a 64th of a segment's size, which is 2 MiB by default. */
    SEGMENT_SHARE = 64,
    BLOCKS_MIN = 8,
    /* After a failure to create the file, this many commits go directly to the segment. */
    RETRY_COMMITS = 256,
};

static unsigned wal_default_blocks(const struct store *s)
{
    const size_t blocks = s->segment_bytes / SEGMENT_SHARE / WAL_BLOCK;
    if (blocks < BLOCKS_MIN) return BLOCKS_MIN;
    return blocks < WAL_BLOCKS_MAX ? (unsigned)blocks : WAL_BLOCKS_MAX;
}

/* After a large read or write, the kernel may cache the file in pages of up to 2 MiB. A small write would then make the
 * whole of such a page dirty. */
static void wal_drop_cache(const struct wal *w)
{
    posix_fadvise(w->fd, 0, 0, POSIX_FADV_DONTNEED);
}

/* This master will acknowledge what it finds, so it reads the file from the disk. The page cache may have a frame that
 * a killed master did not sync, or one whose sync has failed. */
static int wal_open_for_writing(struct store *s, struct error *err)
{
    struct wal *w = &s->wal;
    w->fd = open(w->path, O_RDWR | O_CLOEXEC);
    if (w->fd < 0) return errno == ENOENT ? 0 : files_errno(err, "open", w->path);
    if (!s->no_sync && fdatasync(w->fd)) return files_errno(err, "sync", w->path);
    wal_drop_cache(w);
    /* A crash may have come between the creation of the file and its mark, or between their removals. */
    bool is_marked = false;
    int rc = identity_get_wal(s, &is_marked, err);
    w->is_retired = !is_marked;
    return rc;
}

int wal_open(struct store *s, struct error *err)
{
    struct wal *w = &s->wal;
    struct wal_view *v = NULL;
    int rc = s->read_only ? 0 : wal_open_for_writing(s, err);
    if (!rc) rc = wal_view_load(s, &v, err);
    if (rc || !v) return rc;
    wal_view_install(s, v);
    if (w->fd < 0) return 0;
    store_mark(v->contents.incomplete_blocks ? STORE_MARK_wal_torn : STORE_MARK_wal_recovered);
    w->blocks = v->contents.file_blocks ? v->contents.file_blocks : wal_default_blocks(s);
    w->next_block = w->used_blocks = w->blocks;
    w->generation = v->contents.generation;
    return 0;
}

void wal_close(struct store *s)
{
    if (s->wal.fd >= 0) close(s->wal.fd);
    s->wal.fd = -1;
    wal_view_install(s, NULL);
}

void store_use_wal(struct store *s)
{
    s->wal.is_wanted = !s->no_sync;
}

void wal_restart(struct store *s)
{
    struct wal *w = &s->wal;
    if (w->fd < 0 || !w->next_block) return;
    w->generation++;
    w->next_block = 0;
    wal_view_install(s, NULL);
    wal_drop_cache(w);
}

/* A failed write may leave the frame on the disk, where it could contradict the entries that are appended instead. The
 * file then counts as full, and the next append begins by overwriting it. */
static int wal_write(struct store *s, struct wal_frame frame, struct str records, struct error *err)
{
    struct wal *w = &s->wal;
    const size_t size = (size_t)(frame.end_block - frame.first_block) * WAL_BLOCK;
    mem_auto char *blocks = mem_alloc(size);
    frame.generation = w->generation;
    frame.file_blocks = (uint16_t)w->blocks;
    wal_frame_encode(&frame, records, blocks);
    if (w->used_blocks < frame.end_block) w->used_blocks = frame.end_block;
    w->next_block = w->blocks;
    errno = -files_write_at(w->fd, blocks, size, (uint64_t)frame.first_block * WAL_BLOCK);
    if (errno || (!s->no_sync && fdatasync(w->fd))) {
        w->must_settle = true;
        return files_errno(err, "write", w->path);
    }
    w->next_block = frame.end_block;
    return 0;
}

/* Overwrites the used blocks with an empty frame, which has a generation to itself. */
static int wal_write_empty(struct store *s, struct error *err)
{
    struct wal *w = &s->wal;
    if (!w->used_blocks) return 0;
    if (w->next_block) w->generation++;
    const struct wal_frame frame = {.first_index = 1, .end_block = (uint16_t)w->used_blocks};
    int rc = wal_write(s, frame, (struct str){0}, err);
    if (rc) return rc;
    w->used_blocks = 0;
    wal_restart(s);
    return 0;
}

/* Writes to a deleted or replaced file succeed, although no restart would find them. */
static bool wal_is_in_place(const struct wal *w)
{
    struct stat st;
    return w->fd >= 0 && !fstat(w->fd, &st) && st.st_nlink &&
           st.st_size >= (off_t)w->blocks * WAL_BLOCK;
}

static bool wal_is_usable(const struct wal *w)
{
    return wal_is_in_place(w) && !w->is_retired && w->generation < UINT32_MAX - 2;
}

/* The mark is removed first, so that it never outlasts the file. */
int wal_remove(struct store *s, struct error *err)
{
    if (s->wal.fd < 0 && !s->wal.view) return 0;
    int rc = s->wal.fd < 0 ? 0 : wal_write_empty(s, err);
    s->wal.is_retired = true;
    if (!rc && (rc = identity_set_wal(s, false, err)) == E_NOTFOUND) rc = 0;
    if (!rc) rc = files_remove(s->wal.path, err);
    if (!rc && !s->no_sync) rc = files_sync_dir(s->dir, err);
    if (!rc) wal_close(s);
    return rc;
}

int wal_clear(struct store *s, struct error *err)
{
    int rc = wal_is_usable(&s->wal) ? wal_write_empty(s, err) : wal_remove(s, err);
    if (!rc) s->wal.must_settle = false;
    return rc;
}

/* The writer never reads the file, so nothing else would notice damage before a crash makes it matter. */
bool wal_find_damage(struct store *s)
{
    struct wal_view *v = NULL;
    struct error why = {0};
    if (s->wal.fd < 0) return false;
    wal_drop_cache(&s->wal);
    const bool is_damaged = wal_view_load(s, &v, &why) || !v || v->contents.has_damage;
    wal_view_release(v);
    wal_drop_cache(&s->wal);
    if (!is_damaged) return false;
    trace_warn("store", "rewriting the file 'wal', whose entries are still in memory: %s",
               why.code ? why.text : "it is damaged or was deleted");
    s->wal.used_blocks = s->wal.blocks;
    s->wal.is_retired |= !store_file_is_at(s->wal.fd, s->wal.path);
    return true;
}

/* The file gets its name only when all its sectors are durable, because an unwritten one would look damaged. */
static int wal_create(struct store *s, struct error *err)
{
    struct wal *w = &s->wal;
    const struct store_usage disk = store_usage(s);
    const uint16_t blocks = (uint16_t)wal_default_blocks(s);
    const size_t size = (size_t)blocks * WAL_BLOCK;
    if (store_room(disk.disk_free_bytes, disk.disk_bytes) < size)
        return error_set(err, E_FULL, "the disk is low on space");
    mem_auto char *bytes = mem_alloc(size);
    const struct wal_frame empty = {
        .first_index = 1, .generation = 1, .end_block = blocks, .file_blocks = blocks};
    wal_frame_encode(&empty, (struct str){0}, bytes);
    int rc = files_replace(w->path, bytes, size, 0600, !s->no_sync, err);
    if (rc) return rc;
    w->fd = open(w->path, O_RDWR | O_CLOEXEC);
    if (w->fd < 0) return files_errno(err, "open", w->path);
    wal_drop_cache(w);
    w->blocks = blocks;
    w->generation = empty.generation + 1;
    w->next_block = w->used_blocks = 0;
    rc = identity_set_wal(s, true, err);
    w->is_retired = rc != 0;
    return rc;
}

/* The log works without the file, so a failure only makes it slower. */
static bool wal_replace(struct store *s)
{
    struct wal *w = &s->wal;
    struct error err = {0};
    if (!w->is_wanted || wal_has_pending(s) || (w->retry_in && --w->retry_in)) return false;
    const bool has_failed = wal_remove(s, &err) || wal_create(s, &err);
    if (has_failed && !w->has_warned)
        trace_warn("store", "commits need two syncs until the file 'wal' can be created: %s",
                   err.text);
    w->has_warned = has_failed;
    w->retry_in = has_failed ? RETRY_COMMITS : 0;
    return !has_failed;
}

static size_t records_size(const struct record *records, size_t n)
{
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++) bytes += record_size(&records[i]) + records[i].payload.n % 2;
    return bytes;
}

static size_t blocks_for(size_t bytes)
{
    return (bytes + WAL_BLOCK_DATA - 1) / WAL_BLOCK_DATA;
}

/* A commit that would take more than a quarter of the file is not worth writing twice. */
bool wal_make_room(struct store *s, const struct record *records, size_t n)
{
    const struct wal *w = &s->wal;
    if (!wal_is_usable(w) && !wal_replace(s)) return false;
    const size_t blocks = blocks_for(records_size(records, n));
    return blocks <= w->blocks / 4 && w->next_block + blocks <= w->blocks &&
           (w->view ? w->view->count : 0) + n <= WAL_RECORDS_MAX;
}

/* The records are encoded after the view's last one, where no reader looks until they are durable. */
int wal_append(struct store *s, const struct record *records, size_t n, struct digest *chain,
               struct error *err)
{
    struct wal *w = &s->wal;
    if (!w->view)
        wal_view_install(s, wal_view_new(records[0].index, (size_t)w->blocks * WAL_BLOCK_DATA));
    struct wal_view *v = w->view;
    const size_t count = v->count, begin = v->offsets[count];
    assert(v->first + count == records[0].index && count + n <= WAL_RECORDS_MAX);
    size_t at = begin;
    for (size_t i = 0; i < n; i++) {
        record_encode(&records[i], chain, v->records + at);
        *chain = record_chain(chain, &records[i]);
        at += record_size(&records[i]);
        if (at % 2) v->records[at++] = 0;
        v->offsets[count + i + 1] = (uint32_t)at;
    }
    const struct wal_frame frame = {.first_index = records[0].index,
                                    .count = (uint16_t)n,
                                    .first_block = (uint16_t)w->next_block,
                                    .end_block =
                                        (uint16_t)(w->next_block + blocks_for(at - begin))};
    const uint64_t began_us = clock_now_us();
    int rc = wal_write(s, frame, (struct str){v->records + begin, at - begin}, err);
    histogram_add(&s->commit_times, clock_now_us() - began_us);
    if (rc) return rc;
    sync_times_add(s, began_us, 1);
    v->count = count + n;
    return 0;
}
