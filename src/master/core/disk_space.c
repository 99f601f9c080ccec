/* Reserves the last free disk space for the cluster's own writes, and warns the operator long before the disk is full.
 * It also reports when the disk is slow, when the data directory has disappeared, and when this master falls behind the
 * others. */
#include "master/core/core_internal.h"

enum { REPORT_DELAY_MS = 200 }; /* A peer status that arrives now may be up to this old. */

static const char *const disk_texts[] = {
    [DISK_FIFTH_FREE] = "20% or less of the disk with its data is free",
    [DISK_TENTH_FREE] = "10% or less of the disk with its data is free",
    [DISK_LOW] = "the disk with its data is nearly full. While it is the leader, clients can only "
                 "delete objects and update statuses, unless a majority of the masters has space. "
                 "Controllers and Leases still work",
    [DISK_SCARCE] =
        "the disk with its data is full, except for a reserve for deletions and status updates. "
        "While it is the leader, controllers are blocked, so Services may keep old endpoints",
};

/* The forecast is rounded up to a few fixed steps, so that the warning is not logged again after every measurement. */
static void disk_growth_tick(struct core *core)
{
    enum { DAY_S = 24 * 3600 };
    static const unsigned days[] = {1, 3, 7, 14};
    uint64_t full_s = core->members.own.disk_full_s;
    for (size_t i = 0; full_s && i < COUNT_OF(days); i++) {
        if (full_s > days[i] * DAY_S) continue;
        health_problem_set(
            &core->health_problems, HEALTH_DISK_GROWTH, HEALTH_NOTICE, ADVICE(ADVICE_SLOW_GROWTH),
            "the disk with its data will be full in less than %u day%s at the current rate",
            days[i], days[i] > 1 ? "s" : "");
        return;
    }
    health_problem_clear(&core->health_problems, HEALTH_DISK_GROWTH);
}

static void disk_files_tick(struct core *core)
{
    enum { LOOK_MS = 1000, MISSING_MS = 5000 };
    uint64_t now_ms = core_now_ms(core);
    if (core->files_seen_ms && now_ms - core->files_seen_ms < LOOK_MS) return;
    if (!core->files_seen_ms || store_is_in_place(core->store)) core->files_seen_ms = now_ms;
    const struct advice lost = core_advice_for_lost_data(core);
    if (now_ms - core->files_seen_ms < MISSING_MS)
        health_problem_clear(&core->health_problems, HEALTH_FILES_GONE);
    else
        health_problem_set(
            &core->health_problems, HEALTH_FILES_GONE, HEALTH_AVOID_LEADING,
            ADVICE(ADVICE_PUT_FILES_BACK, .then = &lost),
            "its data directory, or the log in it, was removed or moved, so " PROBLEM_NO_RESTART
            ". Until then kubectl can still read what it holds");
}

/* Reports when this master lags behind the others. A follower that cannot store entries because its disk is full stops
 * serving clients, since their reads would wait in vain and their watches would go stale. */
static void disk_lag_tick(struct core *core, bool is_low)
{
    enum { FULL_MS = 5000, SLOW_MS = 30 * 1000 };
    uint64_t lag_ms = lag_check_update(&core->lag_check, core->world->revision,
                                       members_newest_revision(&core->members), core_now_ms(core));
    core->behind_ms = lag_ms;
    if (is_low && lag_ms >= FULL_MS)
        health_problem_set(&core->health_problems, HEALTH_BEHIND, HEALTH_NOT_SERVING,
                           ADVICE(ADVICE_ROOM_TO_CATCH_UP),
                           "it is behind the other masters and its disk is full, so it serves no "
                           "clients");
    else if (lag_ms >= SLOW_MS)
        health_problem_set(&core->health_problems, HEALTH_BEHIND, HEALTH_NOTICE,
                           ADVICE(ADVICE_CHECK_SLOW_MASTER),
                           "it is more than half a minute behind the other masters, so its clients "
                           "wait");
    else
        health_problem_clear(&core->health_problems, HEALTH_BEHIND);
}

static uint32_t voter_slots(struct core *core)
{
    uint32_t voters = 0;
    for (unsigned i = 0; i < core->members.count; i++)
        voters |= (uint32_t)quorum_seat(core->quorum, i + 1).votes << i;
    return voters;
}

static bool others_have_room(struct core *core, uint64_t since_ms)
{
    return disk_check_others_have_room(&core->members, voter_slots(core), since_ms);
}

static int disk_measure(struct disk_job *job, struct store *s)
{
    (void)job;
    return store_measure_sync(s, NULL);
}

/* A measurement that fails leaves the figures as they are, so it is repeated. */
static void disk_measured(struct disk_job *job, int status)
{
    (void)status;
    job->call = NULL;
}

static void disk_speed_tick(struct core *core)
{
    struct sync_check *c = &core->sync_check;
    const struct sync_check_input in = {.times = store_sync_times(core->store),
                                        .members = &core->members,
                                        .voters = voter_slots(core),
                                        .leader_slot = quorum_status(core->quorum).leader_id,
                                        .now_ms = core_now_ms(core)};
    core->members.own.sync_ms = sync_check_figure(&in.times);
    sync_check_update(c, &in);
    if (c->wants_measurement && !core->sync_measurement.call && !core->stopping &&
        !core->recovers) {
        core->sync_measurement =
            (struct disk_job){.type = DISK_CALL, .call = disk_measure, .done = disk_measured};
        core->options.disk->submit(core->options.disk, &core->sync_measurement);
    }
    if (!c->slow_ms)
        health_problem_clear(&core->health_problems, HEALTH_SLOW_DISK);
    else
        health_problem_set(&core->health_problems, HEALTH_SLOW_DISK,
                           c->stands_back ? HEALTH_AVOID_LEADING : HEALTH_NOTICE,
                           ADVICE(ADVICE_SPEED_UP_DISK),
                           "its disk is slow: a sync takes about %u ms, and should take less than "
                           "%d ms. %s",
                           c->slow_ms, SYNC_SLOW_MS,
                           c->stands_back ? "It leaves the leadership to masters with faster disks"
                                          : "A write that needs this disk waits for a sync, and "
                                            "an election for about six");
}

/* A master whose disk is low hands leadership over if a majority of the masters has enough space. It first waits for
 * their next status messages, because masters that share a disk run low at the same time. Until the handover, it uses
 * some of its reserved space, so that client writes are not rejected in the meantime. */
void disk_space_tick(struct core *core)
{
    disk_growth_tick(core);
    disk_files_tick(core);
    disk_speed_tick(core);
    struct store_usage usage = store_usage(core->store);
    enum disk_level level = disk_check_update(&core->disk_check, &usage, core_now_ms(core));
    disk_lag_tick(core, usage.low);
    bool refuses = usage.low && !others_have_room(core, 0);
    bool stands_back =
        usage.low && others_have_room(core, core->disk_check.had_room_ms + REPORT_DELAY_MS);
    system_set_space(core->system, usage.scarce ? SYSTEM_SPACE_SCARCE
                                   : refuses    ? SYSTEM_SPACE_LOW
                                                : SYSTEM_SPACE_ENOUGH);
    if (level == DISK_AMPLE)
        health_problem_clear(&core->health_problems, HEALTH_DISK);
    else
        health_problem_set(&core->health_problems, HEALTH_DISK,
                           stands_back ? HEALTH_AVOID_LEADING : HEALTH_NOTICE,
                           ADVICE(ADVICE_FREE_DISK), "%s", disk_texts[level]);
}
