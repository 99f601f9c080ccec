/* Compresses this master's history in the background (store/compression), or expands it again if compression is turned
 * off. The job alternates between an inventory of the files and one step, both on a bulk thread. */
#include "master/core/core_internal.h"

#include "base/background.h"
#include "base/mem.h"
#include "base/trace.h"
#include "store/compression/schedule.h"

#include <assert.h>

enum {
    /* Files of less than this share of the limits' start_bytes are not worth compressing. */
    LEAST_SHARE = 64,
    /* After a step, a busy master pauses for this multiple of the step's duration, and a quiet one for its duration. */
    BUSY_PAUSES = 9,
    RETRY_INTERVALS = 12, /* After a failure, the job pauses for this many times quiet_ms. */
};

struct compression_job {
    struct core *core;
    const struct compression_limits *limits;
    struct compressor *compressor;
    struct compression_load load;
    struct compression_inventory inventory; /* The core thread's copy of the last inventory. */
    struct bulk_job bulk;
    struct disk_job roll;
    bool running;
    uint64_t due_ms, began_ms;
    uint64_t leader_id; /* The last known leader, or 0. */
    /* While the job is running, only its other thread may use the remaining fields. */
    struct compression_inventory taken;
    enum compression_action action;
    bool expands;       /* The value of expands_history when the step began. */
    uint64_t paused_ms; /* How long the step has paused for writes. */
    int status;
    struct error err;
};

struct compression_job *compression_job_new(struct core *core)
{
    struct compression_job *job = mem_new(struct compression_job);
    job->core = core;
    job->limits = core->options.compression_limits;
    if (!job->limits) return job;
    job->compressor = compressor_new(core->store, job->limits->start_bytes / LEAST_SHARE);
    /* Operators wait for this to become false before a rollback, so it must be right before the first inventory. */
    job->inventory.marked = compressor_is_marked(job->compressor);
    return job;
}

static void compression_submit(struct compression_job *job, void (*work)(struct bulk_job *),
                               void (*done)(struct bulk_job *, int))
{
    struct bulk *bulk = job->core->options.bulk;
    assert(!job->running);
    job->running = true;
    job->bulk = (struct bulk_job){work, done};
    bulk->submit(bulk, &job->bulk);
}

/* --- steps --- */

/* The pauses within a step count toward the pause after it. */
static uint64_t compression_pause_ms(const struct compression_job *job, uint64_t now_ms)
{
    int64_t paused_ms = (int64_t)job->paused_ms,
            worked_ms = (int64_t)(now_ms - job->began_ms) - paused_ms;
    int64_t left_ms = worked_ms * (job->load.quiet || job->expands ? 1 : BUSY_PAUSES) - paused_ms;
    return left_ms > 0 ? (uint64_t)left_ms : 0;
}

static void compression_step_end(struct compression_job *job)
{
    uint64_t now_ms = core_now_ms(job->core), pause_ms = compression_pause_ms(job, now_ms);
    bool expands = job->expands;
    if (job->status) pause_ms += job->limits->quiet_ms;
    /* These errors are transient: the log has changed in the meantime. */
    if (job->status && job->status != E_BUSY && job->status != E_NOTFOUND &&
        job->status != E_GONE) {
        trace_warn("compression", "cannot %s history: %s", expands ? "expand" : "compress",
                   job->err.text);
        pause_ms += RETRY_INTERVALS * job->limits->quiet_ms;
    }
    if (expands && job->status == E_FULL)
        health_problem_set(&job->core->health_problems, HEALTH_EXPANSION, HEALTH_NOTICE,
                           ADVICE(ADVICE_ROOM_FOR_EXPANSION), "its history is still compressed: %s",
                           job->err.text);
    else
        health_problem_clear(&job->core->health_problems, HEALTH_EXPANSION);
    job->running = false;
    job->due_ms = now_ms + pause_ms;
}

static void compression_convert(struct bulk_job *bulk)
{
    struct compression_job *job = container_of(bulk, struct compression_job, bulk);
    if (job->expands) {
        job->status = compressor_expand(job->compressor, &job->err);
        return;
    }
    background_begin(&job->core->rewrite_waiters);
    job->status =
        compressor_compress(job->compressor, job->action == COMPRESSION_ANY_FILE, &job->err);
    job->paused_ms = background_end();
}

static void compression_converted(struct bulk_job *bulk, int ran)
{
    struct compression_job *job = container_of(bulk, struct compression_job, bulk);
    assert(job->core->rewrites_files);
    job->core->rewrites_files = false;
    if (!ran) compression_step_end(job);
}

static int compression_seal(struct disk_job *roll, struct store *s)
{
    return store_roll(s, &container_of(roll, struct compression_job, roll)->err);
}

static void compression_sealed(struct disk_job *roll, int status)
{
    struct compression_job *job = container_of(roll, struct compression_job, roll);
    job->status = status;
    compression_step_end(job);
}

static enum compression_action compression_next_action(const struct compression_job *job)
{
    struct core *core = job->core;
    if (core->stopping || core->rewrites_files || core->keyframe_running) return COMPRESSION_WAIT;
    if (core->options.expands_history)
        return job->inventory.marked ? COMPRESSION_ANY_FILE : COMPRESSION_WAIT;
    return compression_choose(job->limits, &job->load, &job->inventory, core_now_ms(core),
                              core->disk_check.level >= DISK_LOW);
}

static void compression_step_begin(struct compression_job *job)
{
    struct core *core = job->core;
    job->began_ms = core_now_ms(core);
    job->paused_ms = 0;
    job->expands = core->options.expands_history;
    if (!job->expands || !job->inventory.marked)
        health_problem_clear(&core->health_problems, HEALTH_EXPANSION);
    job->action = compression_next_action(job);
    if (job->action == COMPRESSION_WAIT) {
        job->due_ms = job->began_ms + job->limits->quiet_ms;
    } else if (job->action == COMPRESSION_SEAL) {
        job->running = true;
        job->roll = (struct disk_job){
            .type = DISK_CALL, .call = compression_seal, .done = compression_sealed};
        core->options.disk->submit(core->options.disk, &job->roll);
    } else {
        assert(!core->rewrites_files && !core->keyframe_running);
        core->rewrites_files = true;
        core->rewrite_waiters = 0;
        compression_submit(job, compression_convert, compression_converted);
    }
}

/* --- inventories --- */

static void compression_take_inventory(struct bulk_job *bulk)
{
    struct compression_job *job = container_of(bulk, struct compression_job, bulk);
    job->taken = compressor_inventory(job->compressor);
}

static void compression_inventory_taken(struct bulk_job *bulk, int ran)
{
    struct compression_job *job = container_of(bulk, struct compression_job, bulk);
    job->running = false;
    if (ran) return;
    if (job->inventory.marked && !job->taken.marked)
        trace_info("compression",
                   "history is decompressed; versions without compression can read it");
    job->inventory = job->taken;
    compression_step_begin(job);
}

/* Little is written after a change of leader, but the masters are busy with their indexes and returning clients. */
static void compression_note_leader(struct compression_job *job, uint64_t now_ms)
{
    const struct core *core = job->core;
    uint64_t before = job->leader_id;
    uint64_t leader_id = core->quorum ? quorum_status(core->quorum).leader_id : 0;
    if (leader_id) job->leader_id = leader_id;
    if ((before && before != job->leader_id) ||
        (core->has_leader_actors && world_is_catching_up(core->world)))
        compression_load_interrupt(&job->load, now_ms);
}

void compression_job_tick(struct compression_job *job)
{
    struct core *core = job->core;
    if (!job->limits) return;
    uint64_t now_ms = core_now_ms(core);
    bool was_quiet = job->load.quiet;
    compression_load_note(&job->load, job->limits, now_ms, store_appended_bytes(core->store));
    if (core->stopping) return;
    compression_note_leader(job, now_ms);
    if (core->disk_check.level >= DISK_LOW ||
        world_last_erasure(core->world) > core->members.own.erased)
        core->rewrite_waiters = 1;
    if (job->running) return;
    if (now_ms >= job->due_ms || (job->load.quiet && !was_quiet))
        compression_submit(job, compression_take_inventory, compression_inventory_taken);
}

struct gate_history compression_job_report(const struct compression_job *job)
{
    const struct compression_inventory *v = &job->inventory;
    return (struct gate_history){.disk_bytes = v->disk_bytes,
                                 .uncompressed_bytes = v->uncompressed_bytes,
                                 .compressed_files = v->compressed_files,
                                 .compressed = v->marked};
}
