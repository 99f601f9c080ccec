/* Takes a data directory back to an earlier entry, for a master whose site has lost the lead. */
#include "base/expensive.h"
#include "store/keyframe/keyframe_internal.h"
#include "store/log/log_internal.h"

#include <assert.h>
#include <errno.h>
#include <unistd.h>

/* The lower index must be durable before the log shrinks, or the next store_open would report lost entries. */
static int lower_committed(struct store *s, uint64_t index, struct error *err)
{
    if (store_committed_get(s) > index) {
        /* The file is written here because store_committed_set ignores a failure. */
        const uint64_t pair[2] = {index, ~index};
        if ((errno = -files_write_at(s->committed_fd, pair, sizeof pair, 0)))
            return files_errno(err, "write the committed index in", s->dir);
        s->committed = index;
    }
    if (s->no_sync || !fdatasync(s->committed_fd)) return 0;
    return files_errno(err, "sync the committed index in", s->dir);
}

/* A keyframe whose trailer is damaged may be a later one, so it is removed too. */
static int remove_keyframes_after(struct store *s, uint64_t index, struct error *err)
{
    mem_auto uint64_t *revisions = NULL;
    size_t n = 0;
    int rc = keyframe_list(s, &revisions, &n, err);
    while (!rc && n-- > 0) {
        mem_auto char *path = keyframe_path(s, revisions[n]);
        struct keyframe_trailer t;
        rc = keyframe_trailer_read(path, &t, err);
        if (rc == E_CORRUPT || (!rc && t.index > index)) rc = files_remove(path, err);
    }
    return rc || s->no_sync ? rc : files_sync_dir(s->keyframe_dir, err);
}

/* A compressed segment cannot be truncated, so those from the one that holds `index` on are expanded first. */
static int expand_segments_from(struct store *s, uint64_t index, struct error *err)
{
    int rc = 0;
    for (size_t i = 0; !rc && i + 1 < s->count; i++) {
        struct block_summary summary;
        if (s->segments[i + 1]->first > index && block_summary_of(s->segments[i]->path, &summary))
            rc = segment_expand(s, s->segments[i]->first, err);
    }
    return rc;
}

int store_rewind(struct store *s, uint64_t index, struct error *err)
{
    assert(!s->read_only);
    static const struct digest beginning;
    int rc = lower_committed(s, index, err);
    if (!rc) rc = remove_keyframes_after(s, index, err);
    if (!rc && !index) rc = store_reset(s, 0, 0, &beginning, err);
    if (!rc && index < store_bounds(s).last_index) {
        rc = expand_segments_from(s, index, err);
        if (!rc) rc = store_truncate(s, index + 1, err);
    }
    assert_expensive(rc || (s->bounds.last_index <= index && s->committed <= index));
    return rc ? rc : store_backfill_end(s, err);
}
