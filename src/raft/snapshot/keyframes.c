#include "raft/snapshot/keyframes.h"

#include "proto/log/listed_doc.h"
#include "raft/members/membership.h"
#include "raft/members/roster.h"
#include "raft/recovery.h"
#include "raft/state/calls.h"

#include <assert.h>

static bool keyframes_may_begin(const struct quorum *q)
{
    return !q->put && !q->saves_state && now_ms(q) >= q->retry_keyframe_ms;
}

/* This runs after every applied command, before libraft checks its snapshot threshold. A threshold of 1 makes libraft
 * take a snapshot now. */
static void keyframes_set_threshold(struct quorum *q)
{
    uint64_t entries = libraft_applied_index(q->raft) + 1 - libraft_snapshot_index(q->raft);
    uint64_t bytes = q->options.keyframe_bytes;
    if (bytes < q->keyframe_size) bytes = q->keyframe_size;
    bool due = q->renew || entries >= q->options.keyframe_entries || q->since_bytes >= bytes ||
               q->forget_index > libraft_compacted_index(q->raft);
    libraft_set_snapshot_threshold(q->raft, due && keyframes_may_begin(q) ? 1 : UINT32_MAX);
}

void quorum_forget_entries(struct quorum *q, uint64_t last_index)
{
    if (last_index > q->forget_index) q->forget_index = last_index;
}

static void keyframes_renewal_done(struct raft_barrier *req, int status)
{
    struct quorum *q = req->data;
    (void)status; /* libraft requests a snapshot again as long as a follower needs one. */
    q->renewing = false;
}

void keyframes_renew(struct quorum *q)
{
    if (!q->renew) {
        mark(q, MARK_keyframe_renewed);
        trace_warn("quorum", "a follower needs data that cannot be read: writing a new snapshot");
    }
    q->renew = true;
    if (!keyframes_may_begin(q) || q->renewing || !is_ready(q)) return;
    keyframes_set_threshold(q);
    q->renewal.data = q;
    int rc;
    RAFT_CALL(q, rc = libraft_barrier(q->raft, &q->renewal, keyframes_renewal_done));
    q->renewing = rc == 0;
}

/* libraft takes a snapshot only after it has applied an entry, which it never will if the others wait for this one. */
static void keyframes_save_state(struct quorum *q)
{
    assert(!q->put && !q->saves_state && !q->installing);
    struct store *s = q->options.disk->store;
    struct keyframe_meta meta = {.index = libraft_applied_index(q->raft), .configuration_index = 1};
    const struct log_bounds end = store_bounds(s);
    size_t n;
    meta.term = libraft_term(q->raft, meta.index);
    meta.chain = end.chain;
    if (!meta.term || meta.index > end.last_index ||
        (meta.index < end.last_index && store_chain_after(s, meta.index, &meta.chain, NULL) &&
         store_chain_at(s, meta.index, &meta.chain, NULL)))
        return;
    void *conf = roster_configuration(q, meta.index, &n);
    if (!conf) conf = configuration_write(libraft_configuration(q->raft), &n);
    meta.configuration = (struct str){conf, n};
    q->saves_state = true;
    libraft_set_snapshot_threshold(q->raft, UINT32_MAX);
    q->options.fsm.keyframe(q->options.fsm.ctx, &meta);
    raft_free(conf);
}

void quorum_request_keyframe(struct quorum *q, uint64_t index)
{
    if (q->started && !q->halted && !q->closing && !q->installing && keyframes_may_begin(q) &&
        libraft_applied_index(q->raft) >= index)
        keyframes_save_state(q);
}

void keyframes_replace_unreadable(struct quorum *q)
{
    if (!q->has_unreadable_entry) return;
    q->has_unreadable_entry = false;
    quorum_forget_entries(q, q->released_index);
    keyframes_renew(q);
}

static int fsm_apply(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
    struct quorum *q = fsm->data;
    uint64_t index = libraft_applied_index(q->raft) + 1;
    assert(index <= libraft_commit_index(q->raft) && index > q->released_index);
    assert(buf->len >= ENTRY_HEADER && buf->base == libraft_entry(q->raft, index)->buf.base);
    struct str payload = {(const char *)buf->base + ENTRY_HEADER, buf->len - ENTRY_HEADER};
    if (wire_is_replacement((struct str){buf->base, buf->len}))
        membership_apply(q, index, payload);
    else if (wire_is_member_list((struct str){buf->base, buf->len}))
        roster_applied(q, index);
    else
        q->options.fsm.apply(q->options.fsm.ctx, index, libraft_term(q->raft, index), payload);
    q->since_bytes += ENTRY_HEADER + entry_expanded_size(payload);
    q->bytes_since_release += buf->len;
    keyframes_set_threshold(q);
    *result = NULL;
    return 0;
}

static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer *bufs[], unsigned *n_bufs)
{
    struct quorum *q = fsm->data;
    if (!q->options.fsm.keyframe) return RAFT_BUSY;
    *bufs = raft_malloc(sizeof **bufs);
    (*bufs)[0] = (struct raft_buffer){raft_calloc(1, sizeof(uint64_t)), sizeof(uint64_t)};
    *n_bufs = 1;
    return 0;
}

static int keyframes_restore(struct quorum *q, uint64_t revision, struct error *err)
{
    struct keyframe *k;
    int rc = keyframe_open(q->options.disk->store, revision, &k, err);
    if (rc) return rc;
    uint64_t found = keyframe_meta(k)->revision, index = keyframe_meta(k)->index;
    rc = q->options.fsm.restore(q->options.fsm.ctx, k, err);
    if (!rc) roster_restored(q, keyframe_meta(k)->configuration);
    keyframe_close(k);
    if (rc) return error_wrap(err, rc, "snapshot %llu", (unsigned long long)found);
    q->loaded_revision = found;
    q->keyframe_index = index;
    q->since_bytes = 0;
    return 0;
}

/* libraft calls this at startup and after it has installed a snapshot. */
static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
    struct quorum *q = fsm->data;
    uint64_t revision;
    memcpy(&revision, buf->base, sizeof revision);
    raft_free(buf->base);
    if (q->restored_early) {
        q->restored_early = false;
        return 0;
    }
    struct error err;
    if (keyframes_restore(q, revision, &err))
        trace_fatal("quorum", "a received snapshot cannot be restored: %s", err.text);
    /* An older keyframe stands in for a damaged one, but libraft would not apply the entries between the two. */
    if (q->loaded_revision != revision)
        trace_fatal("quorum", "the received snapshot %llu is damaged or was deleted",
                    (unsigned long long)revision);
    q->installing = false;
    return 0;
}

void keyframes_fill_fsm(struct quorum *q)
{
    q->fsm = (struct raft_fsm){.version = 1,
                               .data = q,
                               .apply = fsm_apply,
                               .snapshot = fsm_snapshot,
                               .restore = fsm_restore};
}

/* Checks that the keyframe and the log match. Returns E_GONE if the keyframe is beyond the end of the log or the log
 * has a different term at its index, which is the result of a crash between receiving and installing a keyframe. Equal
 * terms with different hash chain values indicate damage. */
static int keyframes_check_log(struct quorum *q, const struct keyframe_meta *meta,
                               struct error *err)
{
    struct store *s = q->options.disk->store;
    struct log_bounds bounds = store_bounds(s);
    bool empty = bounds.last_index < bounds.first_index;
    uint64_t term = 0;
    struct digest chain;
    /* A log that starts right after the keyframe was reset to that keyframe earlier. */
    if (!empty && bounds.first_index == meta->index + 1) return 0;
    if (!empty && meta->index >= bounds.first_index && meta->index <= bounds.last_index) {
        int rc = store_term_at(s, meta->index, &term, err);
        if (rc == 0 && term == meta->term) {
            rc = store_chain_at(s, meta->index, &chain, err);
            if (rc == 0 && !digest_equal(&chain, &meta->chain))
                rc = error_set(err, E_CORRUPT, "log and snapshot %llu differ at index %llu",
                               (unsigned long long)meta->revision, (unsigned long long)meta->index);
            return rc;
        }
        /* A damaged entry cannot contradict the keyframe, which has its effect anyway. */
        if (rc == E_CORRUPT && meta->index < bounds.last_index) return 0;
        if (rc) return rc;
    } else if (empty && bounds.last_index == meta->index) {
        return 0;
    } else if (meta->index < bounds.first_index) {
        return error_set(
            err, E_CORRUPT,
            "log entries are missing: the log begins at index %llu, but the snapshot ends at %llu",
            (unsigned long long)bounds.first_index, (unsigned long long)meta->index);
    }
    return error_set(err, E_GONE, "snapshot %llu is ahead of the end of the log",
                     (unsigned long long)meta->revision);
}

/* Handles the case that every usable keyframe is beyond the log. If the log is complete from entry 1, this server
 * starts from the log alone. The leader then offers the keyframe again and the log is backfilled up to it, so no
 * history is lost. Otherwise the log is reset to continue after the keyframe, which holds committed state. */
static int keyframes_start_beyond_log(struct quorum *q, uint64_t revision, bool untouched,
                                      struct error *err)
{
    struct store *s = q->options.disk->store;
    struct log_bounds bounds = store_bounds(s);
    if (untouched && bounds.first_index == 1 && bounds.last_index >= 1) {
        mark(q, MARK_keyframe_passed_over);
        return 0;
    }
    struct keyframe *k;
    int rc = keyframe_open(s, revision, &k, err);
    if (rc) return rc;
    const struct keyframe_meta *meta = keyframe_meta(k);
    mark(q, MARK_keyframe_ahead_of_log);
    trace_warn("quorum", "discarding the local log and continuing after snapshot %llu (index %llu)",
               (unsigned long long)meta->revision, (unsigned long long)meta->index);
    rc = store_reset(s, meta->index, meta->term, &meta->chain, err);
    keyframe_close(k);
    if (!rc) rc = keyframes_restore(q, revision, err);
    if (!rc) q->restored_early = true;
    return rc;
}

/* Handles the case that all keyframes are damaged. Replaying the log from its first entry yields the same state,
 * provided that the log was never reset to a keyframe and no restore has been attempted. */
static int keyframes_start_from_log(struct quorum *q, int why, bool untouched, struct error *err)
{
    struct log_bounds bounds = store_bounds(q->options.disk->store);
    if (!untouched || bounds.first_index != 1 || bounds.last_index == 0) {
        if (why == E_NOTFOUND) return error_set(err, E_CORRUPT, "no snapshot can be restored");
        return why;
    }
    trace_error("quorum", "no snapshot is intact: replaying the log from its first entry");
    return 0;
}

static int keyframes_check_whole_log(struct quorum *q, struct error *err)
{
    uint64_t first = store_bounds(q->options.disk->store).first_index;
    if (first <= 1) return 0;
    return error_set(
        err, E_CORRUPT,
        "the log begins at entry %llu, and the snapshot with the state before it is missing: put "
        "the files of keyframes/ back, or replace this master",
        (unsigned long long)first);
}

int keyframes_restore_at_start(struct quorum *q, struct error *err)
{
    uint64_t at_most = UINT64_MAX, beyond = 0;
    unsigned damaged = 0;
    q->loaded_revision = UINT64_MAX;
    for (;;) {
        struct keyframe *k;
        int rc = keyframe_open(q->options.disk->store, at_most, &k, err);
        if ((rc == E_NOTFOUND || rc == E_CORRUPT) && beyond)
            return keyframes_start_beyond_log(q, beyond, damaged == 0, err);
        if (rc == E_NOTFOUND && damaged == 0) return keyframes_check_whole_log(q, err);
        if (rc == E_NOTFOUND || rc == E_CORRUPT)
            return keyframes_start_from_log(q, rc, damaged == 0, err);
        if (rc) return rc;
        uint64_t revision = keyframe_meta(k)->revision;
        bool is_too_old =
            keyframe_meta(k)->index + 1 < store_bounds(q->options.disk->store).first_index;
        rc = keyframes_check_log(q, keyframe_meta(k), err);
        keyframe_close(k);
        if (is_too_old && beyond) return keyframes_start_beyond_log(q, beyond, damaged == 0, err);
        if (rc == E_GONE && revision > 0) {
            beyond = beyond ? beyond : revision;
            at_most = revision - 1;
            continue;
        }
        if (rc) return rc;
        rc = keyframes_restore(q, revision, err);
        if (rc == 0) {
            q->restored_early = true;
            return 0;
        }
        if (rc != E_CORRUPT || revision == 0) return rc;
        trace_error("quorum", "%s", err ? err->text : "a snapshot is damaged");
        damaged++;
        at_most = revision - 1;
    }
}
