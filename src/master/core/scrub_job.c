/* Continuously checks old data for damage at a limited rate. Each step runs on a bulk thread, and is followed by a
 * pause in proportion to the bytes that it read. */
#include "master/core/core_internal.h"

#include "base/background.h"
#include "base/mem.h"
#include "store/integrity/scrub.h"
#include "store/repair.h"

#include <stdio.h>

enum { SCRUB_FIRST_MS = 2000, SCRUB_ROUND_MS = 5 * 60 * 1000, SCRUB_STEP_MS = 20 };
enum { SCRUB_RETRY_MS = 5000 }; /* The pause after a round that could not read every file. */

struct scrub_job {
    struct bulk_job bulk;
    struct disk_job check;
    struct core *core;
    struct scrub *scrub;
    bool running;
    uint64_t due_ms, bytes;
    uint64_t paused_ms;         /* How long the last step has paused for writes. */
    struct scrub_report report; /* The core thread's copy of the report, as of the last step. */
};

static void scrub_job_work(struct bulk_job *bulk)
{
    struct scrub_job *job = container_of(bulk, struct scrub_job, bulk);
    background_begin(NULL);
    job->bytes = scrub_step(job->scrub);
    job->paused_ms = background_end();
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
    uint64_t pause = job->bytes * 1000 / o->scrub_bytes_s;
    pause -= job->paused_ms < pause ? job->paused_ms : pause;
    job->report = *scrub_report(job->scrub);
    if (!job->bytes && job->report.last.unread.code)
        pause = SCRUB_RETRY_MS;
    else if (!job->bytes)
        pause = o->scrub_round_ms ? o->scrub_round_ms : SCRUB_ROUND_MS;
    else if (pause < SCRUB_STEP_MS)
        pause = SCRUB_STEP_MS;
    job->due_ms = core_now_ms(job->core) + pause;
    scrub_job_warn(job->core, &job->report.last);
    if (job->bytes || job->core->stopping) return;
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
    job->bulk = (struct bulk_job){scrub_job_work, scrub_job_done};
    return job;
}

void scrub_job_tick(struct scrub_job *job)
{
    struct core *core = job->core;
    if (!core->options.scrub_bytes_s || job->running || core->stopping) return;
    if (core_now_ms(core) < job->due_ms) return;
    job->running = true;
    health_work_begin(&core->health_problems, HEALTH_WORK_SCRUB, core_now_ms(core));
    core->options.bulk->submit(core->options.bulk, &job->bulk);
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
