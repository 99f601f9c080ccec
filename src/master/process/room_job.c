#include "master/process/room_job.h"

#include "base/trace.h"
#include "history/retention/make_room.h"

/* Each run folds the whole state, so the pauses limit runs to at most a tenth of the time. */
enum { PAUSE_MS = 1000, PAUSE_RUNS = 10 };

static void room_work(struct bulk_job *job)
{
    struct room_job *r = container_of(job, struct room_job, job);
    r->status = make_room(r->core->store, r->revision, r->index, &r->err);
}

static void room_done(struct bulk_job *job, int ran)
{
    struct room_job *r = container_of(job, struct room_job, job);
    uint64_t now_ms = core_now_ms(r->core);
    r->core->rewrites_files = false;
    r->due_ms = now_ms + PAUSE_MS + PAUSE_RUNS * (now_ms - r->began_ms);
    if (!ran && r->status) trace_warn("keyframe", "cannot free disk space: %s", r->err.text);
}

/* A run waits for the local log, because the leader can fold an entry before that entry is on its own disk. */
void room_job_tick(struct room_job *r, struct bulk *bulk)
{
    struct core *core = r->core;
    const struct world *w = core->world;
    if (core->disk_check.level < DISK_LOW || core_now_ms(core) < r->due_ms) return;
    if (core->rewrites_files || core->keyframe_running || core->stopping) return;
    if (w->index == r->index || store_bounds(core->store).last_index < w->index) return;
    if (!store_usage(core->store).low) return;
    core->rewrites_files = true;
    r->began_ms = core_now_ms(core);
    r->revision = w->revision;
    r->index = w->index;
    r->job = (struct bulk_job){room_work, room_done};
    bulk->submit(bulk, &r->job);
}
