/* Wall clocks jump in both directions. The log has times that some master's clock has shown, and in
 * the profile `clock`, where one clock is wrong at a time, the right ones. No object is removed for
 * its age before the clock of some master could have shown that age, or in the profile `jumps`,
 * before it really has it. The silence of nodes and
 * evictions go by the monotonic clock: node_rules.c. */
#include "sim.h"

#include "actors/controllers/controllers.h"
#include "faults/scenario.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

static const char *const ages[] = {
    "system:event-expiry", "system:serviceaccount:kube-system:ttl-after-finished-controller"};

/* A new master knows only of the jumps in its log, which is shorter here than the ages of objects. */
static bool judges_by_true_time(const struct sim *s)
{
    return s->clocks_jump && !s->counts.by_kind[FAULT_DISK_WIPED];
}

/* The latest time that the wall clock of any master has shown, or the right one if all of them jump. */
static int64_t clocks_latest_ms(const struct sim *s)
{
    return SIM_WALL_MS + (int64_t)(s->now_us / MS) +
           (judges_by_true_time(s) ? 0 : s->wall_ahead_max_ms);
}

/* When the job finished, according to its status; -1: it did not. */
static int64_t job_ended_s(const struct object *job)
{
    static const char *const ends[] = {"Complete", "Failed"};
    int64_t us;
    for (unsigned i = 0; i < 2; i++) {
        struct mp condition = status_condition(job->status, ends[i]);
        if (mp_is(mp_get(condition, "status"), "True") &&
            time_parse(mp_str(mp_get(condition, "lastTransitionTime")), &us))
            return us / US;
    }
    return -1;
}

static void clocks_check_event(struct sim *s, const struct change *c)
{
    int64_t written = truth_record(s, c->before->revision)->time_ms, age;
    s->counts.expired++;
    age =
        clocks_latest_ms(s) - (judges_by_true_time(s) ? clock_jumps_true_ms(s, written) : written);
    if (age < controller_times_default.event_ttl_ms)
        sim_fail(s, "event %s was removed when it was %lld s old at most", c->before->id->name,
                 (long long)(age / 1000));
}

static void clocks_check_job(struct sim *s, const struct change *c)
{
    int64_t life_s = mp_i64(doc_path(c->before->body, "spec.ttlSecondsAfterFinished"), -1);
    int64_t ended_s = job_ended_s(c->before), now_s = clocks_latest_ms(s) / 1000;
    s->counts.outlived++;
    if (s->clocks_jump) { /* A master whose clock is days off can only count from the write. */
        int64_t written_s =
            clock_jumps_true_ms(s, truth_record(s, c->before->revision)->time_ms) / 1000;
        if (ended_s >= 0 && judges_by_true_time(s))
            ended_s = clock_jumps_true_ms(s, ended_s * 1000) / 1000;
        if (written_s < ended_s) ended_s = written_s;
    }
    if (lie_now(s, LIE_JOB_EARLY)) ended_s = -1;
    if (life_s < 0 || ended_s < 0 || now_s < ended_s + life_s)
        sim_fail(
            s,
            "job %s was removed before its time: finished at %lld, time to live %lld s, now %lld",
            c->before->id->name, (long long)ended_s, (long long)life_s, (long long)now_s);
}

static void clocks_check_time(struct sim *s, const struct change *c)
{
    /* An entry may be committed long after it was stamped. Clocks may differ a little, and more when
     * monotonic clocks jump, by which masters compare the others. */
    enum { LATE_MS = 10 * 1000, APART_MS = 3 * 1000, JUMP_MS = 10 * 1000 };
    int64_t now_ms = SIM_WALL_MS + (int64_t)(s->now_us / MS), time_ms = c->time_ms;
    bool one_is_wrong = s->scenario && strcmp(s->scenario->name, "clock") == 0;
    int64_t latest = now_ms + (one_is_wrong ? APART_MS : s->wall_ahead_max_ms + JUMP_MS);
    int64_t earliest = now_ms - (one_is_wrong ? 0 : s->wall_behind_max_ms) - LATE_MS;
    if (lie_now(s, LIE_TIME_WRONG)) time_ms = 0;
    if (time_ms > latest || (one_is_wrong && time_ms < earliest) || time_ms < SIM_WALL_MS / 2)
        sim_fail(s, "revision %llu has time %lld ms; the clocks of the masters show %lld to %lld",
                 (unsigned long long)c->revision, (long long)time_ms, (long long)earliest,
                 (long long)latest);
}

static void clocks_check_removal(struct sim *s, const struct change *c)
{
    bool goes = c->before && (!c->after || (c->after->deleted_s && !c->before->deleted_s));
    if (goes && str_is(c->txn->user, ages[0])) clocks_check_event(s, c);
    if (goes && str_is(c->txn->user, ages[1])) clocks_check_job(s, c);
}

void clocks_check(struct sim *s, const struct change *c)
{
    clocks_check_time(s, c);
    clocks_check_removal(s, c);
    if (c->before && lie_now(s, LIE_NEWS_EARLY)) { /* a young object expires */
        struct txn txn = *c->txn;
        txn.user = str_of(ages[0]);
        clocks_check_removal(s, &(struct change){.before = c->before, .txn = &txn});
    }
}
