/* GET /logship/backup streams the current state of the cluster and its log as a sequence of frames
 * (history/backup/single/backup_reader.h), for `logship backup --server`. The parameter `since` is a revision or a
 * time. The client must have permission to read everything. With `frames=compressed`, which older versions ignore, it
 * accepts compressed frames.
 *
 * The backup contains every write that was acknowledged before the request. It never blocks a master: the log is read
 * on libuv's thread pool, and only as fast as the client receives it. */
#include "master/endpoints/endpoints.h"

#include "api/auth/viewer.h"
#include "base/mem.h"
#include "base/wipe.h"
#include "history/backup/single/backup_reader.h"
#include "history/replay/replay.h"
#include "master/core.h"

#include <stdio.h>
#include <uv.h>

enum { BACKUP_AHEAD_BYTES = 1 << 20 };

/* The state of one backup download. */
struct backup_request {
    struct gate_query query;
    uv_work_t work;
    const struct endpoints *edge;
    struct http_exchange *x; /* The HTTP exchange, or NULL once the client has disconnected. */
    bool busy;  /* The core or the thread pool is using this request, so it must not be freed. */
    bool begun; /* The response headers have been sent. */
    bool compresses, has_holes;
    char *since;
    struct backup_info info;
    struct backup_reader *reader;
    struct buf frame;
    int status;
    struct error err;
};

static void backup_free(struct backup_request *r)
{
    backup_reader_close(r->reader);
    buf_free(&r->frame);
    mem_free(r->since);
    mem_free(r);
}

static void backup_gone(struct http_exchange *x, void *data)
{
    struct backup_request *r = data;
    (void)x;
    r->x = NULL;
    if (!r->busy) backup_free(r);
}

static void backup_over(struct backup_request *r)
{
    struct http_exchange *x = r->x;
    http_set_data(x, NULL, NULL);
    if (r->status == E_NOTFOUND) http_stream_end(x);
    /* Abort, so that the client notices that the response is incomplete. */
    else if (r->begun)
        http_abort(x);
    else
        plain_path_refuse(x, r->status == E_INVALID ? 400 : 500, r->err.text);
    backup_free(r);
}

/* Reads the next frame. It runs on libuv's thread pool. */
static void backup_work(uv_work_t *work)
{
    struct backup_request *r = container_of(work, struct backup_request, work);
    struct store *s = r->edge->store;
    uint64_t since = 0;
    r->status = 0;
    if (!r->reader && r->since)
        r->status = replay_find_moment(s, r->since, MOMENT_BEGIN, gate_wall_ms(r->edge->gate),
                                       &since, NULL, &r->err);
    if (!r->reader && !r->status)
        r->status = (r->has_holes ? backup_reader_open_with_holes
                                  : backup_reader_open)(&r->reader, s, &r->info, since, &r->err);
    if (!r->status && r->compresses) backup_reader_compress(r->reader);
    if (!r->status) r->status = backup_reader_next(r->reader, &r->frame, &r->err);
    wipe_stack();
}

static void backup_read_on(struct backup_request *r);

static void backup_drained(struct http_exchange *x)
{
    struct backup_request *r = http_data(x);
    if (r && !r->busy) backup_read_on(r);
}

static void backup_work_done(uv_work_t *work, int canceled)
{
    struct backup_request *r = container_of(work, struct backup_request, work);
    r->busy = false;
    if (canceled) r->status = E_CLOSED;
    if (!r->x) {
        backup_free(r);
        return;
    }
    if (r->status) {
        backup_over(r);
        return;
    }
    if (!r->begun) {
        http_stream_begin(r->x, 200, "application/octet-stream", NULL);
        http_stream_on_drain(r->x, backup_drained);
        r->begun = true;
    }
    size_t queued = http_stream_write(r->x, r->frame.data, r->frame.len);
    buf_clear(&r->frame);
    if (r->x && queued < BACKUP_AHEAD_BYTES) backup_read_on(r);
}

static void backup_read_on(struct backup_request *r)
{
    r->busy = true;
    uv_queue_work(r->edge->loop, &r->work, backup_work, backup_work_done);
}

struct backup_info backup_describe_core(struct core *core)
{
    const struct world *world = core->world;
    struct backup_info info = {.revision = world->revision,
                               .time_ms = world->time_ms,
                               .index = world->index,
                               .state = world->digest,
                               .seal_key = core->members.own.seal_key};
    memcpy(info.cluster, world->cluster, sizeof info.cluster);
    for (unsigned slot = 1; slot <= quorum_slots(core->quorum); slot++) {
        uint64_t member = quorum_member(core->quorum, slot);
        if (member > info.last_master) info.last_master = member;
    }
    return info;
}

/* Runs on the core thread in a linearizable read. The state includes every acknowledged write at this point, so the
 * backup ends at its revision. */
static void backup_on_core(struct gate_query *query, struct system *system)
{
    struct backup_request *r = container_of(query, struct backup_request, query);
    (void)system;
    r->info = backup_describe_core(r->edge->core);
}

static void backup_placed(struct gate_query *query, int status)
{
    struct backup_request *r = container_of(query, struct backup_request, query);
    r->busy = false;
    if (!r->x) {
        backup_free(r);
    } else if (status || !r->info.index) {
        struct http_exchange *x = r->x;
        http_set_data(x, NULL, NULL);
        plain_path_refuse(x, 503, "the masters have no leader now; try again");
        backup_free(r);
    } else {
        backup_read_on(r);
    }
}

void backup_endpoint_serve(struct request *request)
{
    const struct endpoints *edge = endpoints_of(request);
    struct viewer *viewer = viewer_new(request);
    struct http_exchange *x = request_lend_exchange(request);
    bool everything = viewer == NULL;
    viewer_free(viewer);
    if (!everything) {
        plain_path_refuse(x, 403,
                          "a backup requires permission to read everything, which administrators "
                          "(system:masters) have");
        return;
    }
    if (!str_is(http_method(x), "GET")) {
        plain_path_refuse(x, 405, "use GET");
        return;
    }
    struct backup_request *r = mem_new(struct backup_request);
    struct str since = http_param(x, "since");
    r->edge = edge;
    r->x = x;
    r->busy = true;
    r->compresses = str_is(http_param(x, "frames"), "compressed");
    r->has_holes = str_is(http_param(x, "holes"), "true");
    r->since = since.n ? mem_strndup(since.p, since.n) : NULL;
    r->query = (struct gate_query){.home = edge->home,
                                   .freshness = FRESH_LINEARIZABLE,
                                   .on_core = backup_on_core,
                                   .done = backup_placed};
    http_set_data(x, r, backup_gone);
    gate_query(edge->gate, &r->query);
}
