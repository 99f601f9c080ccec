/* Continuously checks old data for damage at a limited rate. Each step runs on a bulk thread, and is followed by a
 * pause in proportion to the bytes that it read. */
#include "master/core/core_internal.h"

#include "base/mem.h"
#include "store/integrity/scrub.h"

#include <stdio.h>

enum { SCRUB_FIRST_MS = 2000, SCRUB_ROUND_MS = 5 * 60 * 1000, SCRUB_STEP_MS = 20 };
enum { SCRUB_RETRY_MS = 5000 }; /* The pause after a round that could not read every file. */

struct scrub_job {
    struct bulk_job bulk;
    struct core *core;
    struct scrub *scrub;
    bool running;
    uint64_t due_ms, bytes;
    struct scrub_report report; /* The core thread's copy of the report, as of the last step. */
};

static void scrub_job_work(struct bulk_job *bulk)
{
    struct scrub_job *job = container_of(bulk, struct scrub_job, bulk);
    job->bytes = scrub_step(job->scrub);
}

static void scrub_job_warn(struct core *core, const struct scrub_findings *found)
{
    const struct advice lost = core_advice_for_lost_data(core);
    if (!found->count)
        health_problem_clear(&core->health_problems, HEALTH_DAMAGE);
    else
        health_problem_set(&core->health_problems, HEALTH_DAMAGE, HEALTH_NOTICE, &lost,
                           "its data is damaged in %u place%s, first: %s", found->count,
                           found->count > 1 ? "s" : "", found->text[0]);
    if (!found->unread.code)
        health_problem_clear(&core->health_problems, HEALTH_UNSCRUBBED);
    else
        health_problem_set(&core->health_problems, HEALTH_UNSCRUBBED, HEALTH_NOTICE,
                           ADVICE(ADVICE_REPAIR_FILES),
                           "some of its data cannot be checked for damage: %s", found->unread.text);
}

static void scrub_job_done(struct bulk_job *bulk, int ran)
{
    struct scrub_job *job = container_of(bulk, struct scrub_job, bulk);
    job->running = false;
    health_work_end(&job->core->health_problems, HEALTH_WORK_SCRUB);
    if (ran) return;
    const struct core_options *o = &job->core->options;
    uint64_t pause = job->bytes * 1000 / o->scrub_bytes_s;
    job->report = *scrub_report(job->scrub);
    if (!job->bytes && job->report.last.unread.code)
        pause = SCRUB_RETRY_MS;
    else if (!job->bytes)
        pause = o->scrub_round_ms ? o->scrub_round_ms : SCRUB_ROUND_MS;
    else if (pause < SCRUB_STEP_MS)
        pause = SCRUB_STEP_MS;
    job->due_ms = core_now_ms(job->core) + pause;
    scrub_job_warn(job->core, &job->report.last);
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
    *out = (struct gate_scrub){.rounds = r->rounds,
                               .segments = r->last.segments,
                               .keyframes = r->last.keyframes,
                               .damaged = r->last.count};
    for (unsigned i = 0; i < GATE_SCRUB_FINDINGS && i < r->last.count && i < SCRUB_FINDINGS; i++)
        snprintf(out->text[i], sizeof out->text[i], "%s", r->last.text[i]);
}
