#include "store/compression/compressor.h"

#include "base/trace.h"
#include "store/keyframe/keyframe_internal.h"
#include "store/repair.h"
#include "store/state/state_internal.h"

#include <inttypes.h>
#include <sys/stat.h>

enum { RECENT_KEYFRAMES = 3 };

struct history_file {
    bool is_keyframe;
    uint64_t number; /* A segment's first index, or a keyframe's revision. */
    ino_t inode;
    uint64_t disk_bytes, uncompressed_bytes;
    bool compressed;
    /* The file is one of the newest keyframes, or a segment that is the newest or has uncommitted entries. */
    bool recent;
};

struct history_files {
    struct history_file *items;
    size_t count, cap;
};

struct compressor {
    struct store *s;
    uint64_t least_bytes;
    struct history_files known;   /* The segments and then the keyframes, as last listed. */
    struct history_files skipped; /* The files that are damaged or hardly shrink. */
    /* The position in `known` after the last file that could not be expanded. */
    size_t expand_from;
};

struct compressor *compressor_new(struct store *s, uint64_t least_bytes)
{
    struct compressor *c = mem_new(struct compressor);
    c->s = s;
    c->least_bytes = least_bytes;
    return c;
}

void compressor_free(struct compressor *c)
{
    if (!c) return;
    mem_free(c->known.items);
    mem_free(c->skipped.items);
    mem_free(c);
}

static void history_files_add(struct history_files *files, const struct history_file *f)
{
    mem_grow(files->items, files->count, files->cap, 16);
    files->items[files->count++] = *f;
}

static bool is_same_file(const struct history_file *a, const struct history_file *b)
{
    return a->is_keyframe == b->is_keyframe && a->number == b->number && a->inode == b->inode &&
           a->disk_bytes == b->disk_bytes;
}

/* Adds the file to the list, unless it has been deleted. Its trailer is read only if the previous list does not have
 * the file at the same position. */
static void list_file(const struct compressor *c, struct history_files *list, struct history_file f)
{
    struct stat st;
    struct block_summary summary;
    mem_auto char *path = mem_printf("%s/%020" PRIu64 ".mdb",
                                     f.is_keyframe ? c->s->keyframe_dir : c->s->log_dir, f.number);
    if (stat(path, &st)) return;
    f.inode = st.st_ino;
    f.disk_bytes = f.uncompressed_bytes = (uint64_t)st.st_size;
    const struct history_file *before =
        list->count < c->known.count ? &c->known.items[list->count] : NULL;
    if (before && before->compressed && is_same_file(before, &f)) {
        f.compressed = true;
        f.uncompressed_bytes = before->uncompressed_bytes;
    } else if (block_file_size_is_possible(f.disk_bytes)) {
        /* A file whose trailer cannot be read right now must still keep the directory marked. */
        bool read = block_summary_of(path, &summary);
        f.compressed = read || f.is_keyframe || !f.recent;
        if (read) f.uncompressed_bytes = summary.uncompressed_bytes;
    }
    history_files_add(list, &f);
}

static int list_directory(const struct compressor *c, bool keyframes, struct history_files *list,
                          struct error *err)
{
    uint64_t *numbers = NULL, committed = store_committed_get(c->s);
    size_t n = 0;
    int rc =
        files_numbers(keyframes ? c->s->keyframe_dir : c->s->log_dir, ".mdb", &numbers, &n, err);
    for (size_t i = 0; !rc && i < n; i++) {
        bool recent =
            keyframes ? i + RECENT_KEYFRAMES >= n : i + 1 == n || numbers[i + 1] - 1 > committed;
        list_file(c, list,
                  (struct history_file){
                      .is_keyframe = keyframes, .number = numbers[i], .recent = recent});
    }
    mem_free(numbers);
    return rc;
}

static int list_files(struct compressor *c, struct error *err)
{
    struct history_files list = {0};
    int rc = list_directory(c, false, &list, err);
    if (!rc) rc = list_directory(c, true, &list, err);
    mem_free(rc ? list.items : c->known.items);
    if (!rc) c->known = list;
    return rc;
}

static bool is_waiting(const struct compressor *c, const struct history_file *f)
{
    if (f->compressed || f->disk_bytes < c->least_bytes || (f->recent && !f->is_keyframe))
        return false;
    for (size_t i = 0; i < c->skipped.count; i++)
        if (is_same_file(&c->skipped.items[i], f)) return false;
    return true;
}

bool compressor_is_marked(const struct compressor *c)
{
    return identity_is_compressed(c->s);
}

struct compression_inventory compressor_inventory(struct compressor *c)
{
    struct compression_inventory v = {0};
    store_wipe_waiting(c->s);
    list_files(c, NULL); /* After an error, the previous list is the best estimate. */
    for (size_t i = 0; i < c->known.count; i++) {
        const struct history_file *f = &c->known.items[i];
        v.disk_bytes += f->disk_bytes;
        v.uncompressed_bytes += f->uncompressed_bytes;
        v.compressed_files += f->compressed;
        if (!f->is_keyframe) v.log_bytes += f->uncompressed_bytes;
        if (is_waiting(c, f)) ++*(f->recent ? &v.waiting_recent_keyframes : &v.waiting_files);
    }
    v.newest_bytes = log_newest_bytes(c->s);
    v.marked = identity_is_compressed(c->s);
    return v;
}

static int compress_committed(struct store *s, uint64_t index, struct error *err)
{
    pthread_mutex_lock(&s->rewriting);
    int rc = segment_compress(s, index, store_committed_get(s), err);
    pthread_mutex_unlock(&s->rewriting);
    return rc;
}

int compressor_compress(struct compressor *c, bool recent_keyframes, struct error *err)
{
    const struct history_file *f = NULL;
    int rc = list_files(c, err);
    for (size_t i = 0; !rc && !f && i < c->known.count; i++)
        if (is_waiting(c, &c->known.items[i]) && (recent_keyframes || !c->known.items[i].recent))
            f = &c->known.items[i];
    if (!f) return rc ? rc : error_set(err, E_NOTFOUND, "no file is waiting for compression");
    if ((rc = identity_set_compressed(c->s, true, err))) return rc;
    rc = f->is_keyframe ? keyframe_set_compressed(c->s, f->number, true, err)
                        : compress_committed(c->s, f->number, err);
    /* A file that cannot be read is skipped too, or it would hold up all newer files. The scrub reports it. */
    if (rc && rc != E_FULL && rc != E_BUSY) history_files_add(&c->skipped, f);
    if (rc == E_CORRUPT)
        store_note_damage(c->s, f->is_keyframe ? DAMAGE_KEYFRAME : DAMAGE_SEGMENT, f->number, err);
    return rc == E_TOOBIG ? 0 : rc;
}

/* The directories are synced first, because an earlier expansion may have failed between its rename and its sync. */
static int remove_mark(struct store *s, struct error *err)
{
    if (!identity_is_compressed(s)) return error_set(err, E_NOTFOUND, "no file is compressed");
    int rc = s->no_sync ? 0 : files_sync_dir(s->log_dir, err);
    if (!rc && !s->no_sync) rc = files_sync_dir(s->keyframe_dir, err);
    return rc ? rc : identity_set_compressed(s, false, err);
}

static int expand_next(struct compressor *c, struct error *err)
{
    int rc = list_files(c, err);
    if (rc) return rc;
    for (size_t i = 0; i < c->known.count; i++) {
        size_t at = (c->expand_from + i) % c->known.count;
        const struct history_file *f = &c->known.items[at];
        if (!f->compressed) continue;
        rc = f->is_keyframe ? keyframe_set_compressed(c->s, f->number, false, err)
                            : segment_expand(c->s, f->number, err);
        if (rc) c->expand_from = at + 1;
        return rc;
    }
    return remove_mark(c->s, err);
}

int compressor_expand(struct compressor *c, struct error *err)
{
    pthread_mutex_lock(&c->s->rewriting);
    int rc = expand_next(c, err);
    pthread_mutex_unlock(&c->s->rewriting);
    return rc;
}

void store_compress_filled(struct store *s)
{
    struct error err;
    uint64_t first = s->filled_first;
    s->filled_first = 0;
    /* The format has no place for a hole, and a backup begins a segment with each one. */
    if (!first || store_lost_end(s, first)) return;
    store_wipe_waiting(s);
    pthread_mutex_lock(&s->rewriting);
    int rc = identity_set_compressed(s, true, &err);
    if (!rc) rc = segment_compress(s, first, store_bounds(s).last_index, &err);
    pthread_mutex_unlock(&s->rewriting);
    if (rc && rc != E_TOOBIG && rc != E_BUSY && rc != E_GONE && rc != E_NOTFOUND)
        trace_warn("compression", "cannot compress received history: %s", err.text);
}

void store_compress_keyframe(struct store *s, uint64_t revision)
{
    if (!identity_set_compressed(s, true, NULL)) keyframe_set_compressed(s, revision, true, NULL);
}

void store_set_scratch(struct store *s)
{
    s->is_scratch = true;
}
