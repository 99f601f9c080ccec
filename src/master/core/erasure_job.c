/* Carries out the erasures that the log holds (master/erasure) on this master's files: at once, and after a
 * start, an installed keyframe or a failure again, until all are carried out. */
#include "master/core/core_internal.h"

#include "base/mem.h"
#include "base/trace.h"
#include "master/erasure/carry_out.h"
#include "master/history/history.h"

enum { RETRY_MS = 5000 };

struct erasure_job {
    struct core *core;
    struct disk_job roll;
    struct bulk_job bulk;
    uint64_t due_ms;
    uint64_t *revisions; /* those that are carried out now */
    size_t count;
    uint64_t last;
    int status;
    struct error err;
};

struct erasure_job *erasure_job_new(struct core *core)
{
    struct erasure_job *job = mem_new(struct erasure_job);
    job->core = core;
    return job;
}

static void erasure_work(struct bulk_job *bulk)
{
    struct erasure_job *job = container_of(bulk, struct erasure_job, bulk);
    struct store *s = job->core->store;
    job->status = erasures_carry_out(s, job->revisions, job->count, &job->err);
    if (!job->status) job->status = store_erased_set(s, job->last, &job->err);
}

static void erasure_done(struct bulk_job *bulk, int ran)
{
    struct erasure_job *job = container_of(bulk, struct erasure_job, bulk);
    struct core *core = job->core;
    core->rewrites_files = false;
    mem_free(job->revisions);
    job->revisions = NULL;
    if (ran) return;
    if (job->status) {
        job->due_ms = core_now_ms(core) + RETRY_MS;
        trace_warn("erasure", "old values are still in this master's files: %s; trying again",
                   job->err.text);
        return;
    }
    /* Nothing that was read from the files before may be shown any more. */
    core->members.own.erased = job->last;
    members_changed(&core->members);
    history_tick(core, UINT64_MAX);
    replayed_states_tick(core, core_now_ms(core));
    feed_publisher_forget(core->feed_publisher);
}

/* The entries may be in the newest segment, which cannot be written anew. */
static int erasure_roll(struct disk_job *job, struct store *s)
{
    return store_roll(s, &container_of(job, struct erasure_job, roll)->err);
}

static void erasure_rolled(struct disk_job *roll, int status)
{
    struct erasure_job *job = container_of(roll, struct erasure_job, roll);
    struct bulk *bulk = job->core->options.bulk;
    job->bulk = (struct bulk_job){erasure_work, erasure_done};
    job->status = status;
    if (status)
        erasure_done(&job->bulk, 0);
    else
        bulk->submit(bulk, &job->bulk);
}

static void erasure_begin(struct erasure_job *job)
{
    struct core *core = job->core;
    const uint64_t *all = (const uint64_t *)core->world->erasures.data;
    size_t count = core->world->erasures.len / sizeof *all, first = 0;
    while (first < count && all[first] <= core->members.own.erased) first++;
    if (first == count) return;
    job->count = count - first;
    job->revisions = mem_copy(&all[first], job->count * sizeof *all);
    job->last = all[count - 1];
    core->rewrites_files = true;
    job->err = (struct error){0};
    job->roll = (struct disk_job){.type = DISK_CALL, .call = erasure_roll, .done = erasure_rolled};
    core->options.disk->submit(core->options.disk, &job->roll);
}

/* A keyframe that is being written may hold what is to be erased. The leader can have folded an entry before it is
 * on its own disk. */
void erasure_job_tick(struct erasure_job *job)
{
    struct core *core = job->core;
    if (core->rewrites_files || core->stopping || core->keyframe_running) return;
    if (world_last_erasure(core->world) <= core->members.own.erased) return;
    if (core_now_ms(core) < job->due_ms) return;
    if (store_bounds(core->store).last_index < core->world->index) return;
    erasure_begin(job);
}
