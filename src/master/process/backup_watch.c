#include "master/process/backup_watch.h"

#include "master/core.h"

void backup_watch_tick(struct backup_watch *w, const struct backup_job *job, struct core *core)
{
    struct health_problems *health = &core->health_problems;
    const struct backup_status *status = &core->members.own.backups;
    const struct backup_watch now = {status->copied_ms, job->schedule.log_interval_ms};
    bool runs = status->state == BACKUPS_SCHEDULED && quorum_status(core->quorum).leads;
    /* A failure that the job reports is more specific than either problem here. */
    bool seems_well = runs && !health->of[HEALTH_BACKUPS].effects;
    if (seems_well && !status->verified_ms)
        health_problem_set(
            health, HEALTH_NO_BACKUP, HEALTH_TRANSIENT, NULL,
            "no verified backup is known yet, because it is still listing, taking or verifying "
            "one. If this persists, check whether the backup location responds");
    else
        health_problem_clear(health, HEALTH_NO_BACKUP);
    bool awaits_copy = seems_well && status->verified_ms;
    if (!awaits_copy || now.copied_ms != w->copied_ms || now.interval_ms != w->interval_ms)
        health_work_end(health, HEALTH_WORK_LOG_COPY);
    if (awaits_copy)
        health_work_begin(health, HEALTH_WORK_LOG_COPY,
                          core_now_ms(core) + (uint64_t)now.interval_ms);
    *w = now;
}
