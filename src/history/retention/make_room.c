#include "history/retention/make_room.h"

#include "base/mem.h"
#include "base/trace.h"
#include "history/replay/replay.h"

#include <inttypes.h>

enum { GAIN_MIN = 256 << 10 };

/* Finds the newest intact keyframe up to `revision`. Any later ones are damaged, or were just received from the
 * leader. out->bytes is the space that deleting it would free. */
static int find_newest(struct store *s, uint64_t revision, struct keyframe_place *out,
                       struct error *err)
{
    struct keyframe *k;
    int rc = keyframe_open(s, revision, &k, err);
    if (rc) return rc;
    *out = (struct keyframe_place){keyframe_meta(k)->revision, keyframe_meta(k)->index,
                                   keyframe_disk_bytes(k)};
    keyframe_close(k);
    return 0;
}

/* Deletes the keyframes before `revision`, except for the base. */
static int keep_from(struct store *s, uint64_t revision, struct error *err)
{
    uint64_t *revisions = NULL;
    size_t count = 0;
    unsigned keep = 0;
    int rc = keyframe_list(s, &revisions, &count, err);
    for (size_t i = 0; i < count; i++) keep += revisions[i] >= revision;
    mem_free(revisions);
    return rc ? rc : keyframe_prune(s, keep, 0, err);
}

/* Writes a keyframe of `w` and deletes the older ones except the base, provided that it is clearly smaller than
 * `old_bytes`. It may use only half of the free space, so that the log can keep growing meanwhile. */
static int replace_if_smaller(struct store *s, struct world *w, uint64_t index, uint64_t old_bytes,
                              struct error *err)
{
    struct keyframe_meta meta = {
        .revision = w->revision, .index = index, .time_ms = w->time_ms, .state = w->digest};
    struct keyframe_masters masters;
    uint64_t bytes = replay_state_bytes(w);
    if (bytes + bytes / 8 + GAIN_MIN > old_bytes || bytes > store_usage(s).disk_free_bytes / 2)
        return 0;
    int rc = keyframe_masters_find(&masters, s, &meta, err);
    if (!rc) rc = replay_write_keyframe(w, s, &meta, err);
    keyframe_masters_free(&masters);
    if (rc) return rc;
    trace_info("keyframe", "wrote the snapshot of revision %" PRIu64 " to replace a larger one",
               w->revision);
    return keep_from(s, w->revision, err);
}

int make_room(struct store *s, uint64_t revision, uint64_t index, struct error *err)
{
    struct keyframe_place newest, base = {0};
    struct replay *r;
    int rc = find_newest(s, revision, &newest, err);
    if (!rc) rc = keep_from(s, newest.revision, err);
    if (!rc && (rc = keyframe_find_base(s, &base, err)) == E_NOTFOUND) rc = 0;
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    if (newest.revision == revision || newest.revision <= base.revision) return 0;
    if ((rc = replay_open(&r, s, revision, err))) return rc;
    replay_trust(r, index);
    rc = replay_to(r, revision, err);
    if (!rc) rc = replace_if_smaller(s, replay_world(r), index, newest.bytes, err);
    replay_close(r);
    return rc;
}
