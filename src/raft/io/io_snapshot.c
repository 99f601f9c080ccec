/* The raft_io functions for snapshots. To take one (trailing > 0), the application is asked to write a keyframe. To
 * install one (trailing == 0), the log is made to continue after a keyframe that has already been received. Either a
 * backfill has completed the log up to that keyframe (backfill.h), or the whole log is replaced. */
#include "base/expensive.h"
#include "raft/io/io.h"
#include "raft/members/roster.h"
#include "raft/snapshot/backfill.h"
#include "raft/snapshot/install.h"
#include "raft/snapshot/keyframes.h"
#include "raft/snapshot/verifier.h"
#include "raft/state/calls.h"
#include "raft/state/dispatch.h"
#include "store/keyframe/large_keyframe.h"

#include <assert.h>

struct install {
    struct disk_job job;
    struct quorum *q;
    struct raft_io_snapshot_put *req;
    raft_io_snapshot_put_cb cb;
    struct raft_buffer *bufs;
};

static void io_install_done(struct disk_job *job, int status)
{
    struct install *in = container_of(job, struct install, job);
    struct quorum *q = in->q;
    if (status != 0 && !q->closing)
        trace_fatal("quorum", "cannot mark the log as complete: %s", error_string(status));
    dispatch_begin(q);
    dispatch_job_done(q);
    assert(q->installing && !q->ahead);
    RAFT_CALL(q, in->cb(in->req, q->closing ? RAFT_CANCELED : 0));
    /* libraft leaks this array when the install is canceled. */
    if (q->closing) raft_free(in->bufs);
    q->installing = false;
    mem_free(in);
    q->hooks->retry_held(q);
    dispatch_end(q);
}

static void io_install_settle(struct install *in)
{
    in->q->ahead = false;
    in->job =
        (struct disk_job){.type = DISK_CALL, .call = backfill_run_end, .done = io_install_done};
    dispatch_submit_job(in->q, &in->job);
}

static void io_reset_done(struct disk_job *job, int status)
{
    struct install *in = container_of(job, struct install, job);
    struct quorum *q = in->q;
    if (status != 0) trace_fatal("quorum", "the log cannot be replaced: %s", error_string(status));
    dispatch_begin(q);
    dispatch_job_done(q);
    assert(q->installing);
    io_install_settle(in);
    dispatch_end(q);
}

/* The keyframe was verified when it was received, and is verified again when it is restored. */
static int io_open_received(struct store *s, uint64_t revision, struct keyframe **out,
                            struct error *err)
{
    struct large_keyframe file;
    if (large_keyframe_find(s, revision, &file) && !large_keyframe_open(&file, out, NULL)) return 0;
    int rc = keyframe_open(s, revision, out, err);
    if (rc || keyframe_meta(*out)->revision == revision) return rc;
    /* Resetting the log to this older keyframe would discard entries that this master has acknowledged. */
    keyframe_close(*out);
    return error_set(err, E_CORRUPT, "snapshot %llu is damaged or was deleted",
                     (unsigned long long)revision);
}

/* The snapshot refers to a keyframe that is already complete in the store (install_target.c). */
static void io_install(struct quorum *q, struct raft_io_snapshot_put *req,
                       const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    /* install_try_deliver waits for these, because the log is about to be replaced. */
    assert(!q->installing && !q->writes && !q->cuts && !q->put);
    assert_expensive(snapshot->index > libraft_applied_index(q->raft));
    uint64_t revision;
    memcpy(&revision, snapshot->bufs[0].base, sizeof revision);
    struct keyframe *k;
    struct error err;
    if (io_open_received(q->options.disk->store, revision, &k, &err))
        trace_fatal("quorum", "a snapshot received from the leader is missing: %s", err.text);
    struct install *in = mem_new(struct install);
    in->q = q;
    in->req = req;
    in->cb = cb;
    in->bufs = snapshot->bufs;
    in->job.type = DISK_RESET;
    in->job.index = keyframe_meta(k)->index;
    in->job.term = keyframe_meta(k)->term;
    in->job.chain = keyframe_meta(k)->chain;
    in->job.done = io_reset_done;
    keyframe_close(k);
    q->installing = true;
    q->log_last = snapshot->index;
    struct log_bounds log = store_bounds(q->options.disk->store);
    if (log.last_index == in->job.index && digest_equal(&log.chain, &in->job.chain)) {
        io_install_settle(in);
        return;
    }
    mark(q, MARK_install_reset);
    dispatch_submit_job(q, &in->job);
}

/* Returns how many entries before the keyframe stay in memory, for followers that are slightly behind. */
static unsigned io_trailing(struct quorum *q, uint64_t index)
{
    uint64_t most = index > q->forget_index ? index - q->forget_index : 1;
    uint64_t given = q->options.trailing_entries;
    if (given) return (unsigned)(q->forget_index && most < given ? most : given);
    size_t bytes = 0;
    unsigned n = 0;
    for (const struct raft_entry *e; n < most && (e = libraft_entry(q->raft, index - n)); n++) {
        bytes += e->buf.len + sizeof *e;
        if (bytes > TRAILING_BYTES || index - n <= q->released_index) break;
    }
    return n ? n : 1;
}

static void io_keyframe_finished(struct quorum *q, struct deferred *d)
{
    (void)d;
    assert(q->put && q->put_ending);
    assert_expensive(q->put_status || q->put_index >= q->keyframe_index);
    struct raft_io_snapshot_put *req = q->put;
    q->put = NULL;
    q->put_ending = false;
    if (q->put_status == 0) {
        mark(q, MARK_keyframe_done);
        libraft_set_snapshot_trailing(q->raft, io_trailing(q, q->put_index));
        q->keyframe_index = q->put_index;
        q->renew = false;
    } else {
        mark(q, MARK_keyframe_failed);
        q->retry_keyframe_ms = now_ms(q) + 10ull * election_ms(q);
    }
    RAFT_CALL(q, q->put_cb(req, q->put_status ? RAFT_IOERR : 0));
    install_try_deliver(q);
}

void io_finish_keyframe(struct quorum *q, int status)
{
    if (!q->put || q->put_ending) return;
    q->put_ending = true;
    q->put_status = status;
    dispatch_defer(q, &q->put_done, io_keyframe_finished);
}

/* libraft calls this right after it has applied the entry at snapshot->index. The application's state corresponds to
 * that index only now, so the keyframe must be started inside this call. */
static void io_take(struct quorum *q, struct raft_io_snapshot_put *req,
                    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    assert(!q->put && snapshot->index == libraft_applied_index(q->raft));
    struct keyframe_meta meta = {.index = snapshot->index,
                                 .term = snapshot->term,
                                 .configuration_index = snapshot->configuration_index};
    struct error err;
    q->put = req;
    q->put_cb = cb;
    q->put_index = snapshot->index;
    libraft_set_snapshot_threshold(q->raft, UINT32_MAX);
    if (store_chain_at(q->options.disk->store, meta.index, &meta.chain, &err)) {
        trace_error("quorum", "cannot get a snapshot for Raft: %s", err.text);
        io_finish_keyframe(q, E_CORRUPT);
        return;
    }
    size_t n;
    void *conf = roster_configuration(q, meta.index, &n);
    if (!conf) conf = configuration_write(&snapshot->configuration, &n);
    meta.configuration = (struct str){conf, n};
    mark(q, MARK_keyframe_begun);
    q->since_bytes = 0;
    q->options.fsm.keyframe(q->options.fsm.ctx, &meta);
    raft_free(conf);
}

int io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
                    const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
    struct quorum *q = io_quorum(io);
    io_store_term(q);
    if (trailing == 0)
        io_install(q, req, snapshot, cb);
    else
        io_take(q, req, snapshot, cb);
    return 0;
}

void quorum_keyframe_done(struct quorum *q, const struct keyframe_meta *meta, uint64_t bytes,
                          int status)
{
    q->saves_state = false;
    if (!q->put || meta->index != q->put_index) return;
    if (!status) q->keyframe_size = bytes;
    dispatch_begin(q);
    io_finish_keyframe(q, status);
    dispatch_end_call(q);
}

struct get {
    struct deferred deferred;
    struct raft_io_snapshot_get *req;
    raft_io_snapshot_get_cb cb;
};

struct raft_snapshot *io_snapshot_of(const struct keyframe_meta *meta, struct error *err)
{
    struct raft_snapshot *snapshot = raft_calloc(1, sizeof *snapshot);
    if (configuration_read(meta->configuration, &snapshot->configuration, err)) {
        raft_free(snapshot);
        return NULL;
    }
    snapshot->index = meta->index;
    snapshot->term = meta->term;
    snapshot->configuration_index = meta->configuration_index;
    snapshot->bufs = raft_malloc(sizeof *snapshot->bufs);
    snapshot->bufs[0] = (struct raft_buffer){raft_malloc(sizeof(uint64_t)), sizeof(uint64_t)};
    memcpy(snapshot->bufs[0].base, &meta->revision, sizeof meta->revision);
    snapshot->n_bufs = 1;
    return snapshot;
}

/* libraft's entries start after its latest keyframe. If that keyframe is damaged, an older one is of no use, because a
 * follower that installed it would lack the entries between the two and never receive them. While the keyframe is
 * being verified, the request just fails, and install_unstick makes libraft repeat it. */
static struct raft_snapshot *io_newest_snapshot(struct quorum *q)
{
    struct keyframe *k;
    int rc = verifier_open_keyframe(q, UINT64_MAX, &k, NULL);
    if (rc && rc != E_BUSY) keyframes_renew(q);
    if (rc) return NULL;
    const struct keyframe_meta *meta = keyframe_meta(k);
    bool usable = meta->index >= libraft_snapshot_index(q->raft);
    struct raft_snapshot *snapshot = usable ? io_snapshot_of(meta, NULL) : NULL;
    keyframe_close(k);
    if (!snapshot) keyframes_renew(q);
    return snapshot;
}

static void io_get_done(struct quorum *q, struct deferred *d)
{
    struct get *g = container_of(d, struct get, deferred);
    assert(q->gets > 0);
    q->gets--;
    struct raft_snapshot *snapshot = q->closing ? NULL : io_newest_snapshot(q);
    RAFT_CALL(q, g->cb(g->req, snapshot,
                       snapshot     ? 0
                       : q->closing ? RAFT_CANCELED
                                    : RAFT_NOTFOUND));
    mem_free(g);
}

int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req,
                    raft_io_snapshot_get_cb cb)
{
    struct quorum *q = io_quorum(io);
    struct get *g = mem_new(struct get);
    g->req = req;
    g->cb = cb;
    q->gets++;
    dispatch_defer(q, &g->deferred, io_get_done);
    return 0;
}
