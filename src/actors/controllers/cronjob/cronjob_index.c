/* Sorts the Jobs of each CronJob by their state, so that a change of one Job does not require reading the others. */
#include "actors/controllers/cronjob/cronjob_internal.h"

struct job_keys {
    int64_t in[JOBS_GROUPS]; /* The Job's key in each group, or 0 if it is not in that group. */
    bool is_finished;
};

static struct job_keys keys_of(const struct object *job)
{
    struct job_keys keys = {0};
    if (!job) return keys;
    const char *end = cronjob_finished_condition(job);
    int64_t unless_deleted = job->deleted_s ? 0 : ident_key(job->id);
    keys.is_finished = end != NULL;
    keys.in[JOBS_BY_SCHEDULE] = cronjob_scheduled_time(job);
    keys.in[JOBS_BY_COMPLETION] = cronjob_status_s(job, "completionTime");
    if (end) {
        keys.in[strcmp(end, "Complete") == 0 ? JOBS_COMPLETE : JOBS_FAILED] = unless_deleted;
    } else if (keys.in[JOBS_BY_SCHEDULE]) {
        keys.in[JOBS_ACTIVE] = ident_key(job->id);
        keys.in[JOBS_REPLACEABLE] = unless_deleted;
    }
    return keys;
}

static void job_moved(struct dependents *d, const struct object *cronjob,
                      const struct object *before, struct object *after)
{
    struct cronjob_index *index = dependents_state(d, cronjob);
    const struct ident *id = (after ? after : before)->id;
    struct job_keys was = keys_of(before), is = keys_of(after);
    if (!after || was.is_finished != is.is_finished) index->checked_revision = 0;
    for (unsigned i = 0; i < JOBS_GROUPS; i++) {
        if (was.in[i] == is.in[i]) continue;
        if (was.in[i]) ident_set_update_at(&index->groups[i], was.in[i], id, -1);
        if (is.in[i]) ident_set_update_at(&index->groups[i], is.in[i], id, 1);
        index->checked_revision = 0;
    }
}

static void index_clear(void *state)
{
    struct cronjob_index *index = state;
    for (unsigned i = 0; i < JOBS_GROUPS; i++) ident_set_clear(&index->groups[i]);
}

void cronjob_index_init(struct dependents *d, struct reconciler *r)
{
    dependents_init(d, r, kind_cronjob, kind_job);
    d->moved = job_moved;
    d->state_size = sizeof(struct cronjob_index);
    d->state_clear = index_clear;
}
