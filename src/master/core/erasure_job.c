/* Applies the erasures that are recorded in the log (history/erasure) to this master's files. It does so as soon as an
 * erasure is committed, and again after a restart, an installed keyframe or a failure, until none is left. It also
 * removes the erased values from the master's memory (base/wipe.h). */
#include "master/core/core_internal.h"

#include "actors/admission/admission.h"
#include "actors/scheduler/scheduler.h"
#include "base/expensive.h"
#include "base/mem.h"
#include "base/trace.h"
#include "base/wipe.h"
#include "history/erasure/carry_out.h"
#include "master/core/pending_erasure.h"
#include "master/queries/history.h"
#include "proto/codec/json_forget.h"
#include "proto/log/erasure.h"
#include "raft/erasures.h"

#include <assert.h>

enum {
    RETRY_MS = 5000,
    /* After a failure, the job also pauses for this multiple of the attempt's duration. */
    RETRY_PAUSES = 4,
    /* How long memory is swept after an erasure. Other threads and their clients release old versions only
     * gradually. */
    SWEEP_MS = 60 * 1000,
    SWEPT_A_TICK = 32768,
};

struct erasure_job {
    struct core *core;
    struct disk_job roll;
    struct bulk_job bulk;
    uint64_t due_ms;
    uint64_t *revisions; /* The revisions of the erasures that are currently being applied. */
    size_t count;
    uint64_t last;
    /* The value of `last` in the previous attempt if that lacked disk space, or 0. */
    uint64_t lacks_room;
    uint64_t began_ms;
    /* The revision of the last erasure that this process has noted. */
    uint64_t applied;
    /* The revision of the last of those that may remove values rather than only expired content. */
    uint64_t applied_values;
    uint64_t awaited_drop; /* The revision of the last drop when that erasure was noted. */
    /* Since memory was last cleaned, an erasure has removed actual values rather than only expired content. */
    bool of_values;
    uint64_t sweep_until_ms;
    int status;
    struct error err;
};

struct erasure_job *erasure_job_new(struct core *core)
{
    struct erasure_job *job = mem_new(struct erasure_job);
    job->core = core;
    return job;
}

/* --- memory --- */

static bool is_erasure(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)ctx, (void)txn, (void)revision;
    return e->type == EVENT_ERASED;
}

static void note_values(struct erasure_job *job, uint64_t revision)
{
    job->applied = job->applied_values = revision;
    job->awaited_drop = job->core->world->drop.revision;
    job->of_values = true;
}

/* If the erasure with this revision arrived in a keyframe, any entry in Raft's memory may hold its values. */
static void note_unseen(struct erasure_job *job, uint64_t revision)
{
    if (revision <= job->applied || revision <= job->core->members.own.erased) return;
    note_values(job, revision);
    quorum_forget_entries(job->core->quorum, job->core->world->index);
}

static int forget_entries(void *ctx, const struct entry_head *head, const struct txn *txn,
                          uint64_t revision, const struct event *e)
{
    struct erasure_job *job = ctx;
    struct erasure erasure;
    struct erasure_entry entry;
    (void)head, (void)txn;
    if (!erasure_read(e->body, &erasure)) return 0;
    note_unseen(job, erasure.after);
    job->applied = revision;
    if (erasure.expired) return 0;
    note_values(job, revision);
    mp_each(it, erasure.entries)
        if (erasure_entry_read(it.value, &entry))
            quorum_forget_entries(job->core->quorum, entry.index);
    return 0;
}

void erasure_job_applied(struct erasure_job *job, struct str entry)
{
    const struct world *w = job->core->world;
    uint64_t last = world_last_erasure(w);
    struct entry_head head;
    if (last <= job->applied || last <= job->core->members.own.erased) return;
    if (entry_peek(entry, &head, NULL) || head.first_revision > last) return;
    entry_find(entry, is_erasure, forget_entries, job, NULL);
}

static void forget_values(struct erasure_job *job)
{
    if (!job->of_values) return;
    job->of_values = false;
    job->sweep_until_ms = core_now_ms(job->core) + SWEEP_MS;
    status_forms_free(&job->core->world->forms);
    if (job->core->world->admission) admission_forget(job->core->world->admission);
    json_forget();
}

static void sweep_memory(struct erasure_job *job)
{
    if (core_now_ms(job->core) >= job->sweep_until_ms) return;
    quorum_end_quiet(job->core->quorum);
    docs_sweep(&job->core->world->docs, SWEPT_A_TICK);
    if (job->core->scheduler) scheduler_sweep(job->core->scheduler, SWEPT_A_TICK);
}

/* --- files --- */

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
    assert(core->rewrites_files);
    core->rewrites_files = false;
    health_work_end(&core->health_problems, HEALTH_WORK_ERASURE);
    mem_free(job->revisions);
    job->revisions = NULL;
    if (ran) return;
    job->lacks_room = job->status == E_FULL ? job->last : 0;
    if (job->status) {
        job->due_ms =
            core_now_ms(core) + RETRY_MS + RETRY_PAUSES * (core_now_ms(core) - job->began_ms);
        trace_warn("erasure", "erased values are still in this master's files: %s; trying again",
                   job->err.text);
        health_problem_set(
            &core->health_problems, HEALTH_ERASURE, HEALTH_NOTICE,
            ADVICE(job->status == E_FULL ? ADVICE_ROOM_FOR_ERASURE : ADVICE_REPAIR_FILES),
            "values that were erased are still in its files: %s", job->err.text);
        return;
    }
    health_problem_clear(&core->health_problems, HEALTH_ERASURE);
    assert_expensive(job->last > core->members.own.erased);
    /* Discard everything that was read from the files before the erasure, so that no client is shown an erased
     * value. */
    core->members.own.erased = job->last;
    members_changed(&core->members);
    history_tick(core, UINT64_MAX);
    replayed_states_tick(core, core_now_ms(core));
    feed_publisher_forget(core->feed_publisher);
    forget_values(job);
}

/* Starts a new segment, because the entries to erase may be in the newest segment, which cannot be rewritten. An
 * erasure that waits for space does so only once, because each segment takes some. */
static int erasure_roll(struct disk_job *roll, struct store *s)
{
    struct erasure_job *job = container_of(roll, struct erasure_job, roll);
    int rc = job->lacks_room == job->last ? 0 : store_roll(s, &job->err);
    wipe_stack(); /* This runs on the committer thread, whose stack may hold erased values. */
    return rc;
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

uint64_t erasure_job_pending(const struct erasure_job *job)
{
    const struct world *w = job->core->world;
    uint64_t last =
        world_last_erasure(w) > job->applied ? world_last_erasure(w) : job->applied_values;
    return last > job->core->members.own.erased && level_has_feature(w->format, FEATURE_DELTAS)
               ? last
               : 0;
}

bool erasure_job_lacks_room(const struct erasure_job *job)
{
    struct retention_job *drops = job->core->retention;
    return job->lacks_room ||
           (retention_job_is_behind(drops, job->awaited_drop) && retention_job_lacks_room(drops));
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
    job->began_ms = core_now_ms(core);
    /* A keyframe that is being written may have the values, and would escape the erasure. */
    assert(!core->rewrites_files && !core->keyframe_running);
    core->rewrites_files = true;
    health_work_begin(&core->health_problems, HEALTH_WORK_ERASURE, core_now_ms(core));
    job->err = (struct error){0};
    job->roll = (struct disk_job){.type = DISK_CALL, .call = erasure_roll, .done = erasure_rolled};
    int rc = erasure_job_pending(job)
                 ? quorum_begin_erasures(core->quorum, core->world->index, &job->err)
                 : 0;
    if (rc)
        erasure_rolled(&job->roll, rc);
    else
        core->options.disk->submit(core->options.disk, &job->roll);
}

/* The planner may not have seen the entries of an earlier drop, whose deltas need their bases while they exist. */
static bool erasure_waits_for_drop(struct erasure_job *job)
{
    struct core *core = job->core;
    if (!erasure_job_pending(job) || !retention_job_is_behind(core->retention, job->awaited_drop))
        return false;
    if (core->health_problems.of[HEALTH_KEEP_PAST].effects)
        health_problem_set(
            &core->health_problems, HEALTH_ERASURE, HEALTH_NOTICE,
            ADVICE(retention_job_lacks_room(core->retention) ? ADVICE_ROOM_FOR_DROP
                                                             : ADVICE_REPAIR_FILES),
            "values that were erased are still in its files: it has to drop its old history first");
    return true;
}

/* An erasure waits for a keyframe that is being written, because the keyframe may contain the values to erase. It also
 * waits for the local log, because the leader can fold an entry before that entry is on its own disk. */
void erasure_job_tick(struct erasure_job *job)
{
    struct core *core = job->core;
    sweep_memory(job);
    /* Unlike the world's index, that of the quorum also counts barriers. */
    if (!erasure_job_pending(job))
        quorum_set_erased(core->quorum, list_empty(&core->late.entries)
                                            ? quorum_status(core->quorum).applied_index
                                            : core->world->index);
    if (core->rewrites_files || core->stopping || core->keyframe_running) return;
    if (world_last_erasure(core->world) <= core->members.own.erased) return;
    note_unseen(job, world_last_erasure(core->world));
    if (core_now_ms(core) < job->due_ms || erasure_waits_for_drop(job)) return;
    if (store_bounds(core->store).last_index < core->world->index) return;
    erasure_begin(job);
}
