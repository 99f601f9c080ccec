/* Rewrites a keyframe with different records, and replaces the old file with the new one. A compressed keyframe is
 * compressed again immediately, because an erasure that rewrites many keyframes could otherwise fill the disk. */
#include "store/keyframe/keyframe_internal.h"
#include "store/room.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

int keyframe_rewrite(struct store *s, uint64_t revision, keyframe_rewrite_fn *fn, void *ctx,
                     struct error *err)
{
    struct keyframe *k;
    struct keyframe_writer *w = NULL;
    struct str record;
    struct block_summary summary;
    mem_auto char *path = keyframe_path(s, revision), *purpose = mem_printf("rewrite %s", path);
    uint64_t size = 0;
    int rc = keyframe_open_file(path, &k, err);
    if (rc) return rc;
    bool was_compressed = block_summary_of(path, &summary);
    int old = open(path, O_RDWR | O_CLOEXEC);
    if (old < 0) rc = files_errno(err, "open", path);
    if (!rc) rc = keyframe_file_size(k, &size, err);
    if (!rc) rc = store_check_room(s, size, purpose, err);
    if (!rc) rc = keyframe_create(s, keyframe_meta(k), &w, err);
    int next = 0;
    while (!rc && !(rc = next = keyframe_next(k, &record, err))) rc = fn(ctx, record, w, err);
    keyframe_close(k);
    if (next == E_NOTFOUND)
        rc = keyframe_finish(w, err);
    else
        keyframe_abandon(w);
    if (!rc) store_wipe(old, path);
    if (old >= 0) close(old);
    if (!rc && was_compressed) keyframe_set_compressed(s, revision, true, NULL);
    return rc;
}
