#include "raft/members/stored_list.h"

#include "raft/wire/wire.h"
#include "store/keyframe/keyframe.h"
#include "store/repair.h"

/* A master that uses member lists has a record for every other slot in its file `past`. This test keeps the masters of
 * clusters without member lists from scanning the log at every start. */
static bool list_was_in_use(struct store *s)
{
    struct stale_disk_evidence evidence;
    return !store_stale_disk_get(s, &evidence, NULL) && evidence.count + 1 == MEMBER_SLOTS;
}

/* Reads the newest keyframe's member list, if it has one, and returns the index at which to go on in the log. */
static uint64_t list_read_keyframe(struct store *s, struct member_list *out)
{
    struct keyframe *k;
    if (keyframe_open(s, UINT64_MAX, &k, NULL)) return store_bounds(s).first_index;
    const uint64_t next = keyframe_meta(k)->index + 1;
    if (configuration_read_list(keyframe_meta(k)->configuration, out))
        *out = (struct member_list){0};
    keyframe_close(k);
    return next;
}

static bool list_read_log(struct store *s, struct member_list *out)
{
    const uint64_t committed = store_committed_get(s);
    struct store_cursor *c;
    struct record r;
    int rc = store_cursor_open(s, list_read_keyframe(s, out), &c, NULL);
    if (rc) return false;
    store_cursor_pass_losses(c);
    while (!rc && !(rc = store_cursor_next(c, &r, NULL))) {
        /* A replacement after a list belongs to a restore, which has returned to fixed slots. */
        if (r.type == RECORD_REPLACEMENT) *out = (struct member_list){0};
        if (r.type != RECORD_MEMBERS || r.index > committed) continue;
        rc = member_list_read(r.payload, out, NULL);
        out->index = r.index;
    }
    store_cursor_close(c);
    return rc == E_NOTFOUND;
}

int stored_list_load(struct store *s, uint64_t id, struct member_list *out, bool *is_rebuilt,
                     struct error *err)
{
    buf_auto struct buf bytes = BUF_INIT;
    struct member_list found = {0};
    int rc = store_members_get(s, &bytes, err);
    if (!rc) return member_list_read(buf_str(&bytes), out, err) ? E_CORRUPT : 0;
    if (rc != E_NOTFOUND || !list_was_in_use(s) || !list_read_log(s, &found) ||
        !member_list_find(&found, id))
        return rc;
    *out = found;
    *is_rebuilt = true;
    return 0;
}
