/* Enforces --keep-past (history/retention). Once a second, the leader checks its log and commits a decision to drop any
 * history that is due. Every master applies the last committed drop regardless of its own --keep-past value:
 * immediately, and again after a restart or a failure. Expired Events and Leases are removed by an erasure instead,
 * which erasure_job.c applies. */
#include "master/core/core_internal.h"

#include "base/mem.h"
#include "history/repair/copy.h"
#include "history/retention/drop.h"
#include "history/retention/drop_plan.h"
#include "history/retention/expiry_plan.h"
#include "history/retention/policy_text.h"
#include "master/core/repair_job.h"
#include "master/core/retention_kinds.h"
#include "master/sites/sites.h"
#include "proto/scalar/timefmt.h"

#include <assert.h>

enum {
    LOOK_MS = 1000,
    RETRY_MS = 5000,
    LOW_PAUSE_LOOKS = 10,
    FULL_RETRY_MS = 60 * 1000,
    /* How long masters may disagree on --keep-past before it is reported, to allow for a rolling restart. */
    DIFFER_MS = 30 * 1000,
};

struct retention_job {
    struct core *core;
    struct keep_policy policy;
    struct disk_job roll;
    struct bulk_job bulk;
    bool running;
    uint64_t due_ms, differs_since_ms;
    int status;
    struct error err;

    /* --- Applying a committed drop --- */
    /* The revision of the last PastDropped event that has been applied to this master's files. */
    uint64_t done;
    struct past_drop drop;
    struct buf erasures;
    bool accepts_gap;   /* The repair knows of missing history before the log, and cannot get it. */
    bool lacked_room;   /* The last attempt failed for lack of disk space. */
    uint64_t free_then; /* The free disk space in bytes before the last attempt. */
    /* When to retry after a full disk, even if no space has been freed. */
    uint64_t full_due_ms;
    /* How many attempts in a row have failed in a log with a final loss, and whether the last one was such. */
    unsigned loss_failures;
    bool lacked_state;

    /* --- Planning a drop on the leader --- */
    struct retention_input input;
    struct age_record ages; /* The copy that the plan reads on its thread. */
    enum drop_delay delay, planned_delay;
    uint64_t last_drop; /* The revision of the world's last drop when planning began. */
    /* When planning began, and the earliest time for the next plan for a nearly full disk, which is slow to compute. */
    uint64_t began_ms, low_due_ms;
    /* After an attempt to supersede a drop that lacks disk space, only plans that are certain to help are made until
     * this time (retention_input.pauses). */
    uint64_t overtake_due_ms;
    struct doc *planned; /* The body of the planned PastDropped event, or NULL. */
    struct expiry_plan expiry;
    uint64_t expiry_from, expiry_due_ms;
};

static bool policy_is_current(const struct retention_job *job)
{
    return strcmp(job->policy.text, str_not_null(job->core->options.keep_past)) == 0;
}

/* The job must not be running, because its other thread reads the policy. */
static void policy_load(struct retention_job *job)
{
    struct core *core = job->core;
    job->differs_since_ms = core_now_ms(core);
    job->expiry_from = job->expiry_due_ms = job->overtake_due_ms = 0;
    job->delay = DROP_ON_TIME;
    /* Fall back to the default. The table of settings has already rejected an invalid value. */
    int rc = keep_policy_parse(core->options.keep_past, &job->policy, NULL);
    if (rc) rc = keep_policy_parse(NULL, &job->policy, NULL);
    assert(!rc);
    memcpy(core->members.own.keep_past, job->policy.text, sizeof job->policy.text);
}

static void policy_reload(struct retention_job *job)
{
    policy_load(job);
    if (job->done >= job->core->world->drop.revision)
        health_problem_clear(&job->core->health_problems, HEALTH_KEEP_PAST);
    health_problem_clear(&job->core->health_problems, HEALTH_KEEP_PAST_DIFFERS);
    health_problem_clear(&job->core->health_problems, HEALTH_KEEP_PAST_KIND);
    health_problem_clear(&job->core->health_problems, HEALTH_KEEP_PAST_UNKNOWN);
}

struct retention_job *retention_job_new(struct core *core)
{
    struct retention_job *job = mem_new(struct retention_job);
    job->core = core;
    policy_load(job);
    return job;
}

/* Returns the supported level `known`, except that without --keep-past it stays below the level that introduces drops.
 * With --keep-past, the log is raised to that level as soon as all masters support it, rather than at the first drop.
 * By the first drop a master may be down, and a leader that has started since then cannot know which version that
 * master runs. */
uint64_t retention_job_limit_level(const struct retention_job *job, uint64_t known)
{
    return known == feature_level(FEATURE_DROPS) && !job->policy.text[0] ? known - 1 : known;
}

void retention_job_repeat_drop(struct retention_job *job)
{
    job->done = 0;
}

bool retention_job_is_behind(const struct retention_job *job, uint64_t drop)
{
    return drop > job->done;
}

bool retention_job_lacks_room(const struct retention_job *job)
{
    return job->full_due_ms != 0;
}

struct retention_wait retention_job_wait(const struct retention_job *job)
{
    return (struct retention_wait){.age_ms = keep_policy_age_ms(&job->policy),
                                   .is_overdue = job->delay == DROP_OVERDUE,
                                   .is_in_future = job->delay == DROP_IN_FUTURE};
}

static void job_submit(struct retention_job *job, void (*work)(struct bulk_job *),
                       void (*done)(struct bulk_job *, int))
{
    struct bulk *bulk = job->core->options.bulk;
    job->bulk = (struct bulk_job){work, done};
    bulk->submit(bulk, &job->bulk);
}

static void job_set_running(struct retention_job *job, bool running)
{
    job->running = running;
    if (running)
        health_work_begin(&job->core->health_problems, HEALTH_WORK_RETENTION,
                          core_now_ms(job->core));
    else
        health_work_end(&job->core->health_problems, HEALTH_WORK_RETENTION);
}

static void job_end(struct retention_job *job)
{
    struct core *core = job->core;
    job_set_running(job, false);
    job->due_ms = core_now_ms(core) + (job->status ? RETRY_MS : LOOK_MS);
    const struct advice advice = {.id = job->status == E_FULL ? ADVICE_ROOM_FOR_DROP
                                                              : ADVICE_REPAIR_FILES};
    if (!job->status) health_problem_clear(&core->health_problems, HEALTH_KEEP_PAST);
    /* These errors are transient: the log has changed in the meantime. */
    else if (job->status != E_BUSY && job->status != E_GONE)
        health_problem_set(&core->health_problems, HEALTH_KEEP_PAST, HEALTH_NOTICE, &advice,
                           "it cannot drop its old history: %s", job->err.text);
}

/* --- applying a drop --- */

static void drop_work(struct bulk_job *bulk)
{
    struct retention_job *job = container_of(bulk, struct retention_job, bulk);
    struct copy_status log = {.is_whole = true};
    job->status = job->accepts_gap ? 0 : copy_describe_beginning(job->core->store, &log, &job->err);
    if (!job->status && !log.is_whole) job->status = E_BUSY;
    if (job->status) return;
    job->status = drop_apply(job->core->store, &job->drop, (const uint64_t *)job->erasures.data,
                             job->erasures.len / sizeof(uint64_t), &job->err);
}

/* After a final loss, a master knows its states only from its own next keyframe on, which may be later than the
 * leader's. It then needs the base keyframe of another master, which takes a while to write. The requests get rarer,
 * because each may download a backup. */
static void drop_note_loss(struct retention_job *job)
{
    enum { QUIET_FAILURES = 8 };
    const unsigned failures = job->loss_failures + 1;
    job->lacked_state = job->status == E_CORRUPT &&
                        repair_job_retry_losses(job->core->repair, !(failures & (failures - 1)));
    job->loss_failures = job->lacked_state ? failures : 0;
    if (job->lacked_state && failures <= QUIET_FAILURES) job->status = E_BUSY;
}

static void drop_done(struct bulk_job *bulk, int ran)
{
    struct retention_job *job = container_of(bulk, struct retention_job, bulk);
    job->core->rewrites_files = false;
    buf_free(&job->erasures);
    if (ran) return;
    /* The repair reports that and fetches the base. The drop counts as done, so that later ones can proceed. */
    if (job->status == DROP_BASE_LOST) job->status = 0;
    if (!job->status) job->done = job->drop.decided;
    drop_note_loss(job);
    job->lacked_room = job->status == E_FULL;
    job->full_due_ms = job->lacked_room ? core_now_ms(job->core) + FULL_RETRY_MS : 0;
    job_end(job);
}

/* Starts a new segment at every drop, so that most later drops can delete whole segment files. A drop that waits for
 * space does not, because each segment takes some. */
static int drop_roll(struct disk_job *roll, struct store *s)
{
    struct retention_job *job = container_of(roll, struct retention_job, roll);
    return retention_job_lacks_room(job) ? 0 : store_roll(s, &job->err);
}

static void drop_rolled(struct disk_job *roll, int status)
{
    struct retention_job *job = container_of(roll, struct retention_job, roll);
    job->status = status;
    if (status && status != E_FULL)
        drop_done(&job->bulk, 0);
    else
        job_submit(job, drop_work, drop_done);
}

/* Returns whether to postpone retrying a drop that failed for lack of space. Each attempt replays the dropped
 * entries to measure the result. */
static bool truncation_lacks_space(const struct retention_job *job, uint64_t free_bytes)
{
    enum { GAIN = 256 << 10 };
    return core_now_ms(job->core) < job->full_due_ms &&
           job->drop.decided == job->core->world->drop.revision &&
           free_bytes < job->free_then + GAIN;
}

static void drop_begin(struct retention_job *job)
{
    struct core *core = job->core;
    const struct world *w = core->world;
    uint64_t free_bytes = store_usage(core->store).disk_free_bytes;
    if (truncation_lacks_space(job, free_bytes)) {
        job->lacked_room = true;
        job->due_ms = core_now_ms(core) + RETRY_MS;
        return;
    }
    job->free_then = free_bytes;
    if (!past_drop_read(doc_root(w->drop.body), &job->drop)) {
        job->done = w->drop.revision; /* Skip a malformed drop, which no leader ever writes. */
        return;
    }
    job->drop.decided = w->drop.revision;
    job->accepts_gap = repair_job_knows_gap(core->repair);
    if (w->erasures.len) buf_append(&job->erasures, w->erasures.data, w->erasures.len);
    job_set_running(job, true);
    core->rewrites_files = true;
    job->roll = (struct disk_job){.type = DISK_CALL, .call = drop_roll, .done = drop_rolled};
    core->options.disk->submit(core->options.disk, &job->roll);
}

/* --- planning a drop --- */

/* Returns the name of a master that is not known to have the same --keep-past. Otherwise it returns NULL, and *agreeing
 * is the number of masters that agree, including this one. One master with a mistyped option must not destroy the
 * cluster's history. A disconnected master that this one has never heard from is ignored, or the log would keep growing
 * while it is down. */
static const char *who_differs(struct retention_job *job, unsigned *agreeing)
{
    struct core *core = job->core;
    *agreeing = 1;
    for (uint64_t slot = 1; slot <= core->members.count; slot++) {
        const struct member *p = members_get(&core->members, slot);
        /* A master that is down will take up changed settings, so core->holds_history speaks for it. */
        bool follows_settings = p && !p->up && p->peer_status.settings[0] &&
                                !keep_policy_same(p->peer_status.keep_past, job->policy.text);
        if (!p || (!p->up && !p->heard_ms) || follows_settings) continue;
        if ((p->up && !p->known) || !keep_policy_same(p->peer_status.keep_past, job->policy.text))
            return core_member_name(core, slot);
        ++*agreeing;
    }
    return NULL;
}

/* Returns the name of a master from which this one has received no status since it started, or NULL. */
static const char *who_is_unheard(struct core *core)
{
    for (uint64_t slot = 1; slot <= core->members.count; slot++) {
        const struct member *p = members_get(&core->members, slot);
        if (p && !p->heard_ms) return core_member_name(core, slot);
    }
    return NULL;
}

static bool masters_agree(struct retention_job *job)
{
    struct core *core = job->core;
    unsigned agreeing;
    const char *other = who_differs(job, &agreeing);
    bool known = level_has_feature(core->world->format, FEATURE_DROPS) ||
                 level_has_feature(members_supported_level(&core->members), FEATURE_DROPS);
    uint64_t now_ms = core_now_ms(core);
    const char *unheard = !other && !known ? who_is_unheard(core) : NULL;
    if (!other && !unheard) job->differs_since_ms = now_ms;
    if (other && now_ms - job->differs_since_ms > DIFFER_MS)
        health_problem_set(
            &core->health_problems, HEALTH_KEEP_PAST_DIFFERS, HEALTH_NOTICE,
            ADVICE(ADVICE_SAME_KEEP_PAST),
            "it has --keep-past %s, but %s has a different value, so no history is dropped",
            job->policy.text, other);
    else if (unheard && now_ms - job->differs_since_ms > MEMBERS_GONE_MS)
        health_problem_set(&core->health_problems, HEALTH_KEEP_PAST_DIFFERS, HEALTH_NOTICE,
                           ADVICE(ADVICE_START_UNHEARD, .subject = unheard),
                           "it drops no history until it has heard from %s, whose version may not "
                           "support --keep-past",
                           unheard);
    else
        health_problem_clear(&core->health_problems, HEALTH_KEEP_PAST_DIFFERS);
    return !other && !core->holds_history && known && agreeing >= members_majority(&core->members);
}

/* Reports a health problem if the size limit made the last drop discard changes that were younger than their configured
 * age. */
static void check_kept_have_room(struct retention_job *job)
{
    struct core *core = job->core;
    /* A clock that has jumped back would make every rule look shortened. */
    int64_t jumps_ms = age_record_unconfirmed_ms(&core->ages, INT64_MAX),
            now_ms = core->clock.host.wall_ms(&core->clock.host) - (jumps_ms < 0 ? jumps_ms : 0);
    const struct kept_rule *rule = keep_policy_find_cut(&job->policy, &job->drop, now_ms);
    char time[TIME_TEXT];
    if (!rule) return health_problem_clear(&core->health_problems, HEALTH_KEEP_PAST_SIZE);
    time_format_s(rule->since_ms / 1000, time);
    health_problem_set(&core->health_problems, HEALTH_KEEP_PAST_SIZE, HEALTH_NOTICE,
                       ADVICE(ADVICE_RAISE_SIZE),
                       "the size limit in its --keep-past is too small for the retention period of "
                       "%s: such changes from before %s are lost",
                       rule->what, time);
}

static void plan_end(struct retention_job *job, bool recorded)
{
    if (job->expiry.policy && recorded) {
        int64_t pause_ms = job->expiry.more ? 0 : keep_slack_ms(expiry_age_ms(&job->policy));
        job->expiry_from = job->expiry.next;
        job->expiry_due_ms = core_now_ms(job->core) + (uint64_t)pause_ms;
    }
    expiry_plan_free(&job->expiry);
    doc_unref(job->planned);
    job->planned = NULL;
    /* If an earlier drop still lacks disk space, job_end is skipped, so that its health problem stays and the drop is
     * retried. */
    if (job->input.stuck)
        job_set_running(job, false);
    else
        job_end(job);
}

static void plan_recorded(struct command *c, const struct result *r)
{
    struct retention_job *job = c->data;
    plan_end(job, c->op == COMMAND_ERASE && r->http < 400);
    if (r->http < 400) job->due_ms = 0; /* Apply the committed drop without delay. */
}

static void plan_send(struct retention_job *job)
{
    struct core *core = job->core;
    struct command *c =
        command_new(job->planned ? COMMAND_DROP_PAST : COMMAND_ERASE, kind_namespace, NULL,
                    STR("kube-system"), istr_of(RETENTION_USER));
    c->body = doc_ref(job->planned ? job->planned : job->expiry.body);
    c->done = plan_recorded;
    c->data = job;
    /* Superseding a drop that lacks disk space starts a pause before the next such attempt. Deciding the same drop
     * again because --keep-past has changed does not. */
    if (job->input.stuck && strcmp(job->drop.policy, job->policy.text) == 0)
        job->overtake_due_ms = core_now_ms(core) + FULL_RETRY_MS;
    system_set_supported_level(
        core->system, sites_limit_level(core->sites, members_supported_level(&core->members)));
    system_send(core->system, c);
}

static void plan_work(struct bulk_job *bulk)
{
    struct retention_job *job = container_of(bulk, struct retention_job, bulk);
    struct store *s = job->core->store;
    job->status = drop_plan(&job->input, &job->planned, &job->err);
    if (!job->status && !job->planned && job->expiry.policy)
        job->status = expiry_plan(&job->expiry, s, &job->err);
    if (!job->status) job->status = drop_find_delay(&job->input, &job->planned_delay, &job->err);
}

/* The plan is discarded if another leader has committed a drop in the meantime, or if the policy has changed. */
static void plan_done(struct bulk_job *bulk, int ran)
{
    struct retention_job *job = container_of(bulk, struct retention_job, bulk);
    bool due = job->planned || job->expiry.body;
    if (!ran && !job->status) job->delay = job->planned_delay;
    uint64_t now_ms = core_now_ms(job->core);
    if (job->input.low_disk_free_bytes)
        job->low_due_ms = now_ms + LOW_PAUSE_LOOKS * (now_ms - job->began_ms);
    if (!ran && !job->status && due && job->core->world->drop.revision == job->last_drop &&
        policy_is_current(job) && masters_agree(job))
        plan_send(job);
    else
        plan_end(job, !ran && !job->status && !due);
}

static void plan_begin(struct retention_job *job)
{
    struct core *core = job->core;
    job_set_running(job, true);
    job->began_ms = core_now_ms(core);
    job->last_drop = core->world->drop.revision;
    job->input =
        (struct retention_input){.store = core->store,
                                 .policy = &job->policy,
                                 .now_ms = core->clock.host.wall_ms(&core->clock.host),
                                 .committed = core->world->index,
                                 .stuck = job->last_drop > job->done ? job->drop.revision : 0};
    job->ages = core->ages;
    job->input.ages = &job->ages;
    job->input.last = &job->drop;
    job->input.pauses = job->input.stuck && job->began_ms < job->overtake_due_ms;
    job->lacked_room = job->lacked_state = false;
    if (core->disk_check.level >= DISK_LOW && job->began_ms >= job->low_due_ms) {
        struct store_usage disk = store_usage(core->store);
        job->input.low_disk_free_bytes = disk.low ? disk.disk_free_bytes : 0;
    }
    if (!job->input.stuck && expiry_age_ms(&job->policy) != KEEP_FOREVER &&
        core_now_ms(core) >= job->expiry_due_ms &&
        world_last_erasure(core->world) <= core->members.own.erased) {
        job->expiry = (struct expiry_plan){.policy = &job->policy,
                                           .now_ms = job->input.now_ms,
                                           .ages = &job->ages,
                                           .from = job->expiry_from};
        expiry_plan_begin(&job->expiry, core->world);
    }
    job_submit(job, plan_work, plan_done);
}

/* No drop is planned while this master's clock or state disagrees with the other masters. The job also waits for the
 * local log, because the leader can fold an entry before that entry is on its own disk. */
void retention_job_tick(struct retention_job *job)
{
    struct core *core = job->core;
    const struct world *w = core->world;
    if (!job->running && !policy_is_current(job)) policy_reload(job);
    bool agreed =
        job->policy.text[0] && masters_agree(job) && retention_kinds_check(core, &job->policy);
    check_kept_have_room(job);
    if (job->running || core->stopping || core->rewrites_files || core_now_ms(core) < job->due_ms)
        return;
    if (store_bounds(core->store).last_index < w->index || repair_job_holds_history(core->repair))
        return;
    bool doubted = core->health_problems.of[HEALTH_CLOCK].effects ||
                   core->health_problems.of[HEALTH_STATE].effects;
    bool plans = agreed && !doubted && system_leads(core->system);
    bool overtakes =
        plans && (job->lacked_room || job->lacked_state) && job->drop.decided == w->drop.revision;
    if (retention_job_is_behind(job, w->drop.revision) && !overtakes)
        drop_begin(job);
    else if (plans)
        plan_begin(job);
}
