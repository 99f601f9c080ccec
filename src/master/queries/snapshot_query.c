/* Serves queries for all objects of one kind at a revision that the edges no longer hold in memory. Each query replays
 * the log on a bulk thread, into its own world. */
#include "master/queries/history.h"

#include "base/mem.h"
#include "history/replay/replay.h"

struct snapshot_job {
    struct bulk_job bulk;
    struct inbox_task begin;
    struct core *core;
    struct snapshot_query *query;
    /* The last entry that this master has folded, which is therefore committed. */
    uint64_t folded;
    int status;
};

static void snapshot_work(struct bulk_job *bulk)
{
    struct snapshot_job *job = container_of(bulk, struct snapshot_job, bulk);
    struct snapshot_query *p = job->query;
    struct error err = {0};
    struct replay *r = NULL;
    job->status = replay_open_for(&r, job->core->store, p->revision, &p->left, &err);
    if (!job->status) replay_trust(r, job->folded);
    if (!job->status) job->status = replay_to(r, p->revision, &err);
    if (job->status) history_report_error(job->status, &err);
    if (!job->status) {
        struct world *w = replay_world(r);
        p->objects = mem_alloc(world_count(w, p->kind) * sizeof(struct object *));
        for (struct actor *a = world_first(w, p->kind, NULL); a; a = world_next(a, NULL))
            p->objects[p->count++] = object_ref(a->object);
    }
    replay_close(r);
}

static void snapshot_finish(struct inbox_task *n)
{
    struct snapshot_job *job = container_of(n, struct snapshot_job, begin);
    job->query->done(job->query, job->status);
    mem_free(job);
}

static void snapshot_work_done(struct bulk_job *bulk, int ran)
{
    struct snapshot_job *job = container_of(bulk, struct snapshot_job, bulk);
    if (ran) job->status = ran;
    job->begin.run = snapshot_finish;
    inbox_post(job->query->home, &job->begin);
}

static void snapshot_begin(struct inbox_task *n)
{
    struct snapshot_job *job = container_of(n, struct snapshot_job, begin);
    struct bulk *bulk = job->core->options.bulk;
    job->folded = job->core->world->index;
    job->bulk = (struct bulk_job){snapshot_work, snapshot_work_done};
    bulk->submit(bulk, &job->bulk);
}

void snapshot_query_start(struct gate *gate, struct snapshot_query *p)
{
    struct snapshot_job *job = mem_new(struct snapshot_job);
    job->core = container_of(gate, struct core_gate, gate)->core;
    job->query = p;
    job->begin.run = snapshot_begin;
    inbox_post(job->core->inbox, &job->begin);
}
