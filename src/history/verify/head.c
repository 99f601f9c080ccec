#include "history/verify/head.h"

#include "history/replay/kept_past.h"

#include <raft.h>

/* Sets *found if this is a command entry, and then stores its last revision and its time in `out`. */
static int head_look(struct store *s, uint64_t entry, struct chain_head *out, bool *found,
                     struct error *err)
{
    struct store_cursor *cursor;
    struct record record;
    struct entry_head events;
    int rc = store_cursor_open(s, entry, &cursor, err);
    if (rc) return rc;
    rc = store_cursor_next(cursor, &record, err);
    *found = !rc && record.type == RAFT_COMMAND;
    if (*found) rc = entry_peek(record.payload, &events, err);
    if (*found && !rc) {
        out->revision = events.first_revision + events.event_count - 1;
        out->time_ms = events.time_ms;
    }
    store_cursor_close(cursor);
    return rc;
}

/* A truncated log continues from a keyframe, which then supplies the revision and the time. */
static void head_from_keyframe(struct store *s, struct chain_head *out)
{
    struct keyframe *k;
    uint64_t at_most = UINT64_MAX;
    while (!out->revision && keyframe_open(s, at_most, &k, NULL) == 0) {
        const struct keyframe_meta meta = *keyframe_meta(k);
        keyframe_close(k);
        if (meta.index <= out->entry) {
            out->revision = meta.revision;
            out->time_ms = meta.time_ms;
        }
        if (!meta.revision) return;
        at_most = meta.revision - 1;
    }
}

/* The backward search is short, because entries without events are rare: about one per leader change. */
int head_at(struct store *s, uint64_t entry, struct chain_head *out, struct error *err)
{
    struct store_identity identity = {0};
    struct chain_head head = {.entry = entry};
    bool found = false;
    int rc = store_identity_get(s, &identity, err);
    if (!rc) rc = store_term_at(s, entry, &head.term, err);
    if (!rc) rc = store_chain_at(s, entry, &head.chain, err);
    uint64_t first = store_bounds(s).first_index;
    for (uint64_t i = entry; !rc && !found && i >= first && i; i--)
        rc = head_look(s, i, &head, &found, err);
    if (rc == E_GONE) kept_past_set_error(s, err);
    if (rc) return rc;
    if (!found && first > 1) head_from_keyframe(s, &head);
    memcpy(head.cluster, identity.cluster, sizeof head.cluster);
    *out = head;
    return 0;
}
