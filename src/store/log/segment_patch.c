/* Installs the file of a patch (store/repair.h) in the log. One rename replaces the damaged segment, or adds a missing
 * one, so a crash leaves the log either as it was or repaired. */
#include "store/log/log_internal.h"
#include "store/log/wal.h"
#include "store/marks.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

struct patching {
    struct store *s;
    const struct log_patch *patch;
    /* It reads the segment that contains the patch's first entry. Its segment is NULL if the log begins later. */
    struct reader old;
    char *path;
};

uint64_t store_generation(struct store *s)
{
    return s->generation;
}

static bool point_at(struct store *s, uint64_t holder, uint64_t index, struct record_base *out)
{
    struct reader r;
    if (!holder || reader_begin(s, holder, &r, NULL)) return false;
    bool found = r.seg->first <= index + 1 && !reader_point(&r, index, out, NULL);
    reader_end(&r);
    return found;
}

/* The base must lead to the first record. Its term comes from the first source that agrees with that chain value. */
static struct record_base patching_base(struct patching *p)
{
    const struct log_patch *patch = p->patch;
    const uint64_t first = patch->scope.first;
    struct record_base base = {.index = first - 1, .term = patch->base_term}, known;
    struct record record;
    bool has_chain = true;
    if (first == 1) return (struct record_base){0};
    if (patch->count && patch->links[0].record.index == first)
        base.chain = patch->links[0].previous;
    else if (patch->base_chain)
        base.chain = *patch->base_chain;
    else
        has_chain = p->old.seg && !reader_get(&p->old, first, &record, &base.chain, NULL);
    for (uint64_t holder = first - 1; holder <= first; holder++)
        if (point_at(p->s, holder, first - 1, &known) &&
            (!has_chain || digest_equal(&known.chain, &base.chain)))
            return known;
    return base;
}

static int patching_check_generation(const struct patching *p, struct error *err)
{
    if (p->s->generation == p->patch->generation) return 0;
    return error_set(err, E_BUSY, "the log was modified during the repair");
}

static int patching_rename(struct patching *p, struct error *err)
{
    struct store *s = p->s;
    mem_auto char *to = mem_printf("%s/%020" PRIu64 ".mdb", s->log_dir, p->patch->scope.first);
    mem_auto char *lock = mem_printf("%s-lock", to);
    int rc = patching_check_generation(p, err);
    if (!rc) rc = files_remove(lock, err); /* It belongs to the old file. */
    if (!rc && rename(p->path, to)) rc = files_errno(err, "rename to", to);
    if (!rc) s->generation++;
    return rc;
}

/* The damaged file is overwritten like any replaced one, because its values may be erased later. */
static int patching_replace(struct patching *p, struct error *err)
{
    struct store *s = p->s;
    struct segment *seg = p->old.seg;
    assert(seg->first == p->patch->scope.first && !p->old.txn);
    int old = open(seg->path, O_RDWR | O_CLOEXEC), rc = segment_seize(s, seg, NULL, err);
    if (!rc) {
        pthread_mutex_lock(&s->names);
        rc = patching_rename(p, err);
        pthread_mutex_unlock(&s->names);
        if (!rc) seg->inode = 0; /* The new file may have the number of a deleted one. */
        segment_yield(s, seg);
    }
    if (!rc && !s->no_sync) rc = files_sync_dir(s->log_dir, err);
    if (old >= 0 && rc) close(old);
    if (old >= 0 && !rc) store_wipe_later(s, old, WIPE_UNLESS_READ);
    return rc;
}

static int patching_add(struct patching *p, bool begins_log, struct error *err)
{
    struct store *s = p->s;
    const uint64_t first = p->patch->scope.first;
    pthread_mutex_lock(&s->names);
    int rc = begins_log ? patching_check_generation(p, err) : patching_rename(p, err);
    if (!rc && begins_log) rc = log_begin_at(s, first, p->path, err);
    if (!rc && !begins_log) segments_add(s, first);
    pthread_mutex_unlock(&s->names);
    return rc || s->no_sync ? rc : files_sync_dir(s->log_dir, err);
}

/* The caller holds `rewriting`. */
static int patching_run(struct store *s, const struct log_patch *patch, bool begins_log,
                        struct error *err)
{
    assert(!s->read_only);
    mem_auto char *path = mem_printf("%s/patch.tmp", s->log_dir);
    struct patching p = {.s = s, .patch = patch, .path = path};
    int rc = reader_begin(s, patch->scope.first, &p.old, err);
    if (rc && rc != E_GONE) return rc;
    bool replaces = !rc && p.old.seg->first == patch->scope.first;
    bool reaches_end = !rc && !p.old.end;
    const struct record_base base = patching_base(&p);
    rc = segment_write_patch(s, replaces || begins_log ? &p.old : NULL, patch, &base, path, err);
    reader_detach(&p.old);
    if (!rc) rc = replaces ? patching_replace(&p, err) : patching_add(&p, begins_log, err);
    reader_end(&p.old);
    if (rc) {
        store_discard(path);
        return rc;
    }
    store_mark(STORE_MARK_segment_patched);
    if (!reaches_end) return 0;
    s->last_time_known = false;
    /* The new file has those entries of the write-ahead log that are to stay. */
    rc = wal_clear(s, err);
    const int loaded = store_load_bounds(s, rc ? NULL : err);
    if (!rc) rc = loaded;
    return rc ? rc : committed_note_newest(s, patch->scope.first, err);
}

int store_patch(struct store *s, const struct log_patch *patch, struct error *err)
{
    pthread_mutex_lock(&s->rewriting);
    int rc = patching_run(s, patch, false, err);
    pthread_mutex_unlock(&s->rewriting);
    return rc;
}

/* An empty segment that is being written cannot be read any more, but `segment_end` describes its base. */
int segment_patch_newest(struct store *s, uint64_t last, struct error *err)
{
    pthread_mutex_lock(&s->rewriting);
    pthread_mutex_lock(&s->lock);
    struct log_patch patch = {.scope = {s->segments[s->count - 1]->first, last},
                              .generation = s->generation};
    pthread_mutex_unlock(&s->lock);
    const struct record_base base = s->segment_end;
    if (last == s->bounds.last_index && base.index + 1 == patch.scope.first) {
        patch.base_term = base.term;
        patch.base_chain = &base.chain;
    }
    bool was_damaged = atomic_exchange(&s->end_is_damaged, true);
    int rc = patching_run(s, &patch, false, err);
    s->end_is_damaged = was_damaged;
    pthread_mutex_unlock(&s->rewriting);
    return rc;
}

int store_begin_after(struct store *s, const struct record_base *base, struct error *err)
{
    struct reader r;
    struct log_patch patch = {
        .base_term = base->term, .base_chain = &base->chain, .generation = s->generation};
    int rc = reader_begin(s, base->index + 1, &r, err);
    if (rc) return rc;
    bool is_start = r.seg->first == base->index + 1, is_newest = !r.end;
    patch.scope = (struct log_range){base->index + 1, r.end ? r.end - 1 : r.last};
    reader_end(&r);
    if (is_start) return store_drop_before(s, base->index + 1, err);
    if (is_newest) return error_set(err, E_BUSY, "the segment is still being written");
    pthread_mutex_lock(&s->rewriting);
    rc = patching_run(s, &patch, true, err);
    pthread_mutex_unlock(&s->rewriting);
    return rc;
}
