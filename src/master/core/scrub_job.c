/* Checks old data for damage. Each step runs on a bulk thread, and is followed by a pause in proportion to the bytes
 * that it read.
 *
 * The first round over a directory runs at that rate. Later ones also rest between two files, so that they keep to a
 * small budget of bytes, but never for so long that they miss the period. New files are checked during the rests.
 *
 * The file `scrub` lets a round continue after a restart. It holds no time of day, and a start ends the current rest,
 * so neither a wrong clock nor frequent restarts can postpone the scrub. Without it, the next round is a first one. */
#include "master/core/core_internal.h"

#include "base/background.h"
#include "base/mem.h"
#include "store/integrity/scrub.h"
#include "store/repair.h"
#include "store/small_files.h"

#include <stdio.h>

#define SCRUB_FILE "scrub"

enum { SCRUB_FIRST_MS = 2000, SCRUB_ROUND_MS = 5 * 60 * 1000, SCRUB_STEP_MS = 20 };
enum { SCRUB_RETRY_MS = 5000 }; /* The pause after a round that could not read every file. */
enum { SCRUB_BUDGET_BYTES_MS = 64 };
/* A round is short if the pause between two rounds is this many times as long. */
enum { SCRUB_SHORT_ROUND_SHARE = 40 };
/* How often the job looks for new files, checks the newest segment, and stores its progress. */
enum { SCRUB_LOOK_MS = 5 * 60 * 1000 };

struct scrub_progress {
    struct scrub_position position;
    /* The running time since the previous round ended, and the bytes that the current one has read. */
    uint64_t elapsed_ms, bytes;
    uint64_t is_later_round;
};

struct scrub_job {
    struct bulk_job bulk;
    struct disk_job check;
    struct core *core;
    struct scrub *scrub;
    bool running;
    uint64_t due_ms, look_ms;
    bool has_new_files;         /* The job has yet to reach the end of the new files. */
    struct scrub_report report; /* The core thread's copy of the report, as of the last step. */

    /* The bulk thread owns the remaining fields while a step runs. */
    bool spreads, checks_new_files;
    /* When the step was submitted, and the options at that time. */
    uint64_t step_ms, round_pause_ms, bytes_s;
    uint64_t bytes, paused_ms; /* What the step has read, and how long it has paused for writes. */
    struct scrub_progress progress;
    uint64_t round_ms; /* When the previous round ended, not counting the time between two runs. */
    uint64_t files_left;
    bool has_loaded, keeps_file;
    struct scrub_position saved;
    uint64_t save_ms;
};

static void scrub_job_load(struct scrub_job *job)
{
    struct store *s = job->core->store;
    job->has_loaded = true;
    store_allow_deletion(s, SCRUB_FILE);
    const int rc = store_struct_get(s, SCRUB_FILE, &job->progress, sizeof job->progress, NULL);
    job->keeps_file = rc != E_NOTFOUND;
    job->round_ms = job->step_ms - job->progress.elapsed_ms;
    job->saved = job->progress.position;
    scrub_resume(job->scrub, &job->saved);
}

static bool store_has_damage(struct store *s)
{
    size_t count;
    mem_free(store_list_damage(s, &count));
    return count;
}

/* A directory that the full rate covers in a few seconds needs no file, and is checked whole at each start. So is one
 * with damage or an unreadable file, because a restart forgets the notes. A failed write only makes that start repeat
 * some work, and the checks of the disk report its cause. */
static void scrub_job_save(struct scrub_job *job)
{
    struct store *s = job->core->store;
    struct scrub_progress p = job->progress;
    p.position = *scrub_position(job->scrub);
    job->keeps_file |=
        p.bytes * 1000 / job->bytes_s > job->round_pause_ms / SCRUB_SHORT_ROUND_SHARE;
    if (!job->keeps_file) return;
    if (store_has_damage(s) || scrub_report(job->scrub)->last.unread.code)
        p = (struct scrub_progress){0};
    else if (job->bytes && job->step_ms < job->save_ms)
        return;
    if (memcmp(&job->saved, &p.position, sizeof job->saved) == 0) return;
    job->save_ms = job->step_ms + SCRUB_LOOK_MS;
    if (!store_struct_set(s, SCRUB_FILE, &p, sizeof p, NULL)) job->saved = p.position;
}

static void scrub_job_count_step(struct scrub_job *job)
{
    struct scrub_progress *p = &job->progress;
    if (!job->bytes) {
        *p = (struct scrub_progress){.is_later_round = true};
        job->round_ms = job->step_ms;
    }
    p->bytes += job->bytes;
    p->elapsed_ms = job->step_ms - job->round_ms;
    if (job->spreads && !scrub_is_within_file(job->scrub))
        job->files_left = scrub_files_left(job->scrub);
}

static void scrub_job_work(struct bulk_job *bulk)
{
    struct scrub_job *job = container_of(bulk, struct scrub_job, bulk);
    if (job->spreads && !job->has_loaded) scrub_job_load(job);
    background_begin(NULL);
    job->bytes = job->checks_new_files ? scrub_step_new(job->scrub) : scrub_step(job->scrub);
    job->paused_ms = background_end();
    if (!job->checks_new_files) scrub_job_count_step(job);
    if (job->spreads && !scrub_is_within_file(job->scrub)) scrub_job_save(job);
}

/* Each file that is left gets an equal share of the period's remainder. A round does not rest while a file cannot be
 * read, because only a complete round ends that report. */
static bool scrub_job_rests(const struct scrub_job *job, uint64_t now_ms)
{
    const struct scrub_progress *p = &job->progress;
    const uint64_t period_ms = job->core->options.scrub_period_ms,
                   elapsed_ms = now_ms - job->round_ms;
    if (!p->is_later_round || job->report.last.unread.code || p->elapsed_ms >= period_ms)
        return false;
    return elapsed_ms < p->bytes / SCRUB_BUDGET_BYTES_MS &&
           elapsed_ms < p->elapsed_ms + (period_ms - p->elapsed_ms) / (job->files_left + 2);
}

static void scrub_job_warn(struct core *core, const struct scrub_round *found)
{
    if (!found->unread.code)
        health_problem_clear(&core->health_problems, HEALTH_UNSCRUBBED);
    else
        health_problem_set(&core->health_problems, HEALTH_UNSCRUBBED, HEALTH_NOTICE,
                           ADVICE(ADVICE_REPAIR_FILES),
                           "some of its data cannot be checked for damage: %s", found->unread.text);
}

/* Only the writer can check the pages of the newest segment. */
static int scrub_job_check_newest(struct disk_job *check, struct store *s)
{
    (void)check;
    return store_check_newest(s, NULL);
}

static void scrub_job_checked_newest(struct disk_job *check, int status)
{
    (void)status; /* The next append meets the same error. */
    container_of(check, struct scrub_job, check)->running = false;
}

static void scrub_job_done(struct bulk_job *bulk, int ran)
{
    struct scrub_job *job = container_of(bulk, struct scrub_job, bulk);
    job->running = false;
    health_work_end(&job->core->health_problems, HEALTH_WORK_SCRUB);
    if (ran) return;
    const struct core_options *o = &job->core->options;
    const uint64_t now_ms = core_now_ms(job->core);
    const bool ends_round = !job->bytes && !job->checks_new_files;
    uint64_t pause = job->bytes * 1000 / o->scrub_bytes_s;
    pause -= job->paused_ms < pause ? job->paused_ms : pause;
    job->report = *scrub_report(job->scrub);
    if (ends_round)
        pause = job->report.last.unread.code ? SCRUB_RETRY_MS : job->round_pause_ms;
    else if (pause < SCRUB_STEP_MS)
        pause = SCRUB_STEP_MS;
    job->due_ms = now_ms + pause;
    if (!job->bytes) job->has_new_files = false;
    scrub_job_warn(job->core, &job->report.last);
    if ((!ends_round && now_ms < job->look_ms) || job->core->stopping) return;
    job->look_ms = now_ms + SCRUB_LOOK_MS;
    job->running = true;
    job->check = (struct disk_job){
        .type = DISK_CALL, .call = scrub_job_check_newest, .done = scrub_job_checked_newest};
    o->disk->submit(o->disk, &job->check);
}

struct scrub_job *scrub_job_new(struct core *core)
{
    struct scrub_job *job = mem_new(struct scrub_job);
    job->core = core;
    job->scrub = scrub_new(core->store);
    job->due_ms = core_now_ms(core) + SCRUB_FIRST_MS;
    job->look_ms = core_now_ms(core) + SCRUB_LOOK_MS;
    job->bulk = (struct bulk_job){scrub_job_work, scrub_job_done};
    return job;
}

void scrub_job_free(struct scrub_job *job)
{
    if (job) scrub_free(job->scrub);
    mem_free(job);
}

bool scrub_job_tick(struct scrub_job *job)
{
    struct core *core = job->core;
    if (!core->options.scrub_bytes_s || job->running || core->stopping) return false;
    const uint64_t now_ms = core_now_ms(core);
    if (now_ms < job->due_ms) return false;
    job->has_new_files |= now_ms >= job->look_ms;
    if (!scrub_is_within_file(job->scrub)) {
        job->checks_new_files = scrub_job_rests(job, now_ms);
        if (job->checks_new_files && !job->has_new_files) return false;
    }
    job->running = true;
    job->spreads = core->options.scrub_period_ms;
    job->step_ms = now_ms;
    job->bytes_s = core->options.scrub_bytes_s;
    job->round_pause_ms =
        core->options.scrub_round_ms ? core->options.scrub_round_ms : SCRUB_ROUND_MS;
    health_work_begin(&core->health_problems, HEALTH_WORK_SCRUB, now_ms);
    core->options.bulk->submit(core->options.bulk, &job->bulk);
    return true;
}

void scrub_job_report(const struct scrub_job *job, struct gate_scrub *out)
{
    const struct scrub_report *r = &job->report;
    *out = (struct gate_scrub){
        .rounds = r->rounds, .segments = r->last.segments, .keyframes = r->last.keyframes};
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(job->core->store, &count);
    for (size_t i = 0; i < count; i++) {
        if (!notes[i].is_confirmed) continue;
        if (out->damaged < GATE_SCRUB_FINDINGS)
            snprintf(out->text[out->damaged], sizeof out->text[0], "%.*s",
                     (int)sizeof out->text[0] - 1, notes[i].why.text);
        out->damaged++;
    }
}
