/* Drops the oldest entries of the log, and computes the sizes that determine how many to drop.
 *
 * The empty marker file log/N.first says that the segments before N.mdb are no longer part of the log. It takes effect
 * when N.mdb exists, so one rename drops them all. Neither a reader nor a restart after a crash can therefore find two
 * segments with the same entry. */
#include "store/log/log_internal.h"
#include "store/log/wal_view.h"
#include "store/marks.h"
#include "store/room.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

static const char note_suffix[] = ".first";

static char *log_path(const struct store *s, uint64_t first, const char *suffix)
{
    return mem_printf("%s/%020" PRIu64 "%s", s->log_dir, first, suffix);
}

int log_count_dropped(struct store *s, const uint64_t *firsts, size_t n, size_t *out,
                      struct error *err)
{
    uint64_t *notes = NULL;
    size_t count = 0;
    int rc = files_numbers(s->log_dir, note_suffix, &notes, &count, err);
    *out = 0;
    for (size_t k = 0; !rc && k < count; k++)
        for (size_t i = 0; i < n; i++)
            if (firsts[i] == notes[k]) *out = i;
    mem_free(notes);
    return rc;
}

static int remove_dropped(struct store *s, struct error *err)
{
    uint64_t *firsts = NULL;
    size_t n = 0, dropped = 0;
    int rc = files_numbers(s->log_dir, ".mdb", &firsts, &n, err);
    if (!rc) rc = log_count_dropped(s, firsts, n, &dropped, err);
    for (size_t i = 0; !rc && i < dropped; i++) {
        mem_auto char *path = log_path(s, firsts[i], ".mdb");
        mem_auto char *lock = log_path(s, firsts[i], ".mdb-lock");
        rc = files_remove(lock, err);
        if (!rc) rc = files_remove(path, err);
    }
    mem_free(firsts);
    return rc || s->no_sync ? rc : files_sync_dir(s->log_dir, err);
}

int log_finish_drop(struct store *s, struct error *err)
{
    uint64_t *notes = NULL;
    size_t count = 0;
    int rc = files_numbers(s->log_dir, note_suffix, &notes, &count, err);
    if (!rc && count) rc = remove_dropped(s, err);
    for (size_t k = 0; !rc && k < count; k++) {
        mem_auto char *path = log_path(s, notes[k], note_suffix);
        rc = files_remove(path, err);
    }
    mem_free(notes);
    return rc;
}

/* Checks that the segment is still part of the log and, if `end` is given, that it is still sealed and ends there. The
 * caller holds `names`, which the writer needs to make the segment the newest again. */
static int check_unchanged(struct store *s, struct segment *seg, const struct record_base *end,
                           struct error *err)
{
    struct reader r = {.seg = seg};
    struct record_base now = {0};
    struct stat st;
    pthread_mutex_lock(&s->lock);
    bool same = !seg->removed && (!end || seg != s->segments[s->count - 1]);
    pthread_mutex_unlock(&s->lock);
    same = same && stat(seg->path, &st) == 0 && st.st_ino == seg->inode;
    int rc = same && end ? reader_attach(&r, err) : 0;
    if (!rc && same && end) rc = reader_point(&r, r.last, &now, err);
    reader_detach(&r);
    if (rc || (same && (!end || digest_equal(&now.chain, &end->chain)))) return rc;
    return error_set(err, E_BUSY, "%s was modified concurrently", seg->name);
}

int log_begin_at(struct store *s, uint64_t first, const char *copy, struct error *err)
{
    assert(!s->read_only);
    mem_auto char *note = log_path(s, first, note_suffix), *path = log_path(s, first, ".mdb");
    int rc = files_replace(note, "", 0, 0600, !s->no_sync, err);
    if (!rc && copy && rename(copy, path)) rc = files_errno(err, "rename to", path);
    if (rc) return rc;
    s->generation++;
    segments_begin_at(s, first);
    store_mark(STORE_MARK_beginning_dropped);
    if (!s->no_sync) rc = files_sync_dir(s->log_dir, err);
    return rc ? rc : log_finish_drop(s, err);
}

/* `seg` contains the entry `first`. Unless the segment starts with that entry, it is replaced by a copy of its
 * remainder. */
static int drop_before(struct store *s, struct segment *seg, uint64_t first, struct error *err)
{
    assert(first >= seg->first);
    struct record_base end;
    mem_auto char *copy = first > seg->first ? mem_printf("%s/rest.tmp", s->log_dir) : NULL;
    int rc = copy ? segment_copy_tail(s, seg, first, copy, &end, err) : 0;
    pthread_mutex_lock(&s->names);
    if (!rc) rc = check_unchanged(s, seg, copy ? &end : NULL, err);
    if (!rc) rc = log_begin_at(s, first, copy, err);
    pthread_mutex_unlock(&s->names);
    if (rc && copy) files_remove(copy, NULL);
    return rc;
}

static int drop_up_to(struct store *s, uint64_t index, struct error *err)
{
    struct segment *seg;
    if (index <= store_bounds(s).first_index) {
        pthread_mutex_lock(&s->names);
        int finished = log_finish_drop(s, err);
        pthread_mutex_unlock(&s->names);
        return finished;
    }
    int rc = segment_hold(s, index, &seg, err);
    if (rc) return rc;
    /* Whole segments are dropped first, because that needs no space and frees some for the copy. */
    if (seg->first > store_bounds(s).first_index) rc = drop_before(s, seg, seg->first, err);
    if (!rc && index > seg->first) rc = drop_before(s, seg, index, err);
    segment_release(s, seg);
    return rc;
}

int store_drop_before(struct store *s, uint64_t index, struct error *err)
{
    pthread_mutex_lock(&s->rewriting);
    int rc = drop_up_to(s, index, err);
    pthread_mutex_unlock(&s->rewriting);
    return rc;
}

/* --- sizes --- */

static uint64_t segment_file_bytes(const struct segment *seg)
{
    struct stat st;
    return stat(seg->path, &st) ? 0 : (uint64_t)st.st_size;
}

/* Returns the uncompressed size of a segment. The file of the newest segment is preallocated, so its size would
 * overstate the data in it, and the write-ahead log counts toward it. The caller holds the lock. */
static uint64_t segment_bytes(const struct store *s, struct segment *seg, bool newest)
{
    struct block_summary summary;
    if (newest && seg->env)
        return segment_bytes_used(seg) + (s->wal.view ? wal_view_remains(s->wal.view).n : 0);
    if (seg->uncompressed_bytes) return seg->uncompressed_bytes;
    uint64_t bytes = segment_file_bytes(seg);
    if (!block_file_size_is_possible(bytes) || !block_summary_of(seg->path, &summary)) return bytes;
    return seg->uncompressed_bytes = summary.uncompressed_bytes;
}

uint64_t log_newest_bytes(struct store *s)
{
    pthread_mutex_lock(&s->lock);
    uint64_t bytes = s->count ? segment_bytes(s, s->segments[s->count - 1], true) : 0;
    pthread_mutex_unlock(&s->lock);
    return bytes;
}

uint64_t store_log_bytes(struct store *s)
{
    uint64_t bytes = 0;
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->count; i++)
        bytes += segment_bytes(s, s->segments[i], i + 1 == s->count);
    pthread_mutex_unlock(&s->lock);
    return bytes;
}

struct segment_extent store_segment_of(struct store *s, uint64_t index)
{
    struct segment_extent found = {0};
    pthread_mutex_lock(&s->lock);
    size_t after = s->count;
    while (after && s->segments[after - 1]->first > index) after--;
    if (after)
        found =
            (struct segment_extent){s->segments[after - 1]->first,
                                    segment_bytes(s, s->segments[after - 1], after == s->count)};
    pthread_mutex_unlock(&s->lock);
    return found;
}

static uint64_t bytes_before(struct store *s, const struct segment *seg)
{
    uint64_t bytes = 0;
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->count && s->segments[i]->first < seg->first; i++)
        bytes += segment_file_bytes(s->segments[i]);
    pthread_mutex_unlock(&s->lock);
    return bytes;
}

/* Returns whether a drop may write `copy_bytes` as the tail of the reader's segment, after it has freed `freed_bytes`.
 * The copy must not make the disk low on space, because the master would then reject writes. If it is low already, the
 * drop must at least free space, but the tail of a compressed segment can be larger than everything that is deleted. */
static bool tail_fits(const struct reader *r, struct store_usage disk, uint64_t freed_bytes,
                      uint64_t copy_bytes)
{
    /* LMDB's own pages and the end of the caller's keyframe need this much. */
    enum { OVERHEAD_BYTES = 64 << 10 };
    uint64_t room = disk.disk_free_bytes + freed_bytes;
    if (copy_bytes + OVERHEAD_BYTES > room) return false;
    /* A loan from the reserve counts only as far as deleting the original repays it. */
    uint64_t loan = space_loan(r->s, disk.disk_bytes), original = segment_file_bytes(r->seg);
    if (!store_space_is_low(room - copy_bytes + (loan < original ? loan : original),
                            disk.disk_bytes))
        return true;
    return disk.low && (!r->compressed || copy_bytes <= freed_bytes + original);
}

/* Adds the space that the entry takes, which is none if it is lost for good. */
static int add_entry_bytes(struct reader *r, const struct log_holes *holes, uint64_t index,
                           uint64_t *bytes, struct error *err)
{
    struct record record;
    if (log_holes_has_final(holes, (struct log_range){index, index})) return 0;
    int rc = reader_get(r, index, &record, NULL, err);
    if (!rc) *bytes += record_disk_size(&record);
    return rc;
}

int store_check_drop_room(struct store *s, uint64_t index, uint64_t written_bytes,
                          uint64_t freed_bytes, struct error *err)
{
    struct reader r;
    struct log_holes holes;
    struct store_usage disk = store_usage(s);
    store_holes_get(s, &holes);
    if (disk.disk_bytes && written_bytes > disk.disk_free_bytes)
        return error_set(err, E_FULL,
                         "not enough disk space to write the oldest state, which needs %llu MiB",
                         room_mib(written_bytes));
    disk.disk_free_bytes -= written_bytes;
    int rc = reader_begin(s, index, &r, err);
    if (rc) return rc;
    uint64_t freed = freed_bytes + bytes_before(s, r.seg), rest = 0;
    bool is_tight = disk.disk_bytes && index > r.seg->first && !tail_fits(&r, disk, freed, r.limit);
    for (uint64_t i = index; is_tight && !rc && i <= r.last; i++)
        rc = add_entry_bytes(&r, &holes, i, &rest, err);
    if (!rc && is_tight && !tail_fits(&r, disk, freed, rest))
        rc = error_set(err, E_FULL, "not enough disk space to copy the remaining entries of %s",
                       r.seg->name);
    if (!rc && disk.disk_bytes && !disk.low && index == r.seg->first &&
        store_space_is_low(disk.disk_free_bytes + freed, disk.disk_bytes))
        rc = error_set(err, E_FULL,
                       "not enough disk space to keep the oldest state, which is larger than what "
                       "it replaces");
    reader_end(&r);
    return rc;
}

int store_check_drop_space(struct store *s, uint64_t index, uint64_t freed_bytes, struct error *err)
{
    return store_check_drop_room(s, index, 0, freed_bytes, err);
}

/* Finds the last entry that must be dropped so that the fraction `share` of the segment's data remains. */
static int find_in_segment(struct store *s, uint64_t first, double share, uint64_t *out,
                           struct error *err)
{
    struct reader r;
    struct log_holes holes;
    uint64_t all = 0, gone = 0;
    store_holes_get(s, &holes);
    int rc = reader_begin(s, first, &r, err);
    if (rc) return rc;
    for (uint64_t i = first; !rc && i <= r.last; i++)
        rc = add_entry_bytes(&r, &holes, i, &all, err);
    for (*out = first - 1; !rc && *out < r.last && (double)gone < (double)all * (1 - share);)
        rc = add_entry_bytes(&r, &holes, ++*out, &gone, err);
    reader_end(&r);
    return rc;
}

int store_find_bytes(struct store *s, uint64_t bytes, uint64_t *out_index, struct error *err)
{
    uint64_t first = 0, size = 0;
    pthread_mutex_lock(&s->lock);
    for (size_t i = s->count; !first && i-- > 0;) {
        size = segment_bytes(s, s->segments[i], i + 1 == s->count);
        if (size > bytes)
            first = s->segments[i]->first;
        else
            bytes -= size;
    }
    pthread_mutex_unlock(&s->lock);
    *out_index = 0;
    return first ? find_in_segment(s, first, (double)bytes / (double)size, out_index, err) : 0;
}
