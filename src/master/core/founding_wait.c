/* Makes a master with an empty data directory wait until it is certain that a new cluster should be founded
 * (members/founding.h), or until its existing cluster has sent it the data. The wait is reported as a health
 * problem. */
#include "master/core/core_internal.h"

#include "base/trace.h"
#include "master/members/founding.h"

static void joining_wait_tick(struct core *core)
{
    if (!quorum_is_blank(core->quorum)) {
        core->waits_to_join = false;
        health_problem_clear(&core->health_problems, HEALTH_FOUNDING);
        return;
    }
    /* The master cannot tell whether it is new or has lost its data, because the first master of a cluster is also
     * started with --join. */
    const struct core_options *o = &core->options;
    const char *address = o->servers[quorum_slot_of(o->id, o->server_count) - 1].address;
    const struct advice restore = {.id = ADVICE_RESTORE_BACKUP,
                                   .then = ADVICE(ADVICE_PROMOTE_OTHER)},
                        add = {.id = ADVICE_ADD_MASTER, .subject = address};
    health_problem_set(
        &core->health_problems, HEALTH_FOUNDING, HEALTH_NOT_SERVING | HEALTH_TRANSIENT,
        ADVICE(ADVICE_MOUNT_DISK, .subject = o->data_dir,
               .then = o->manages_keys ? &restore : &add),
        "%s has an empty directory, and waits for another master to send it the cluster's data",
        o->name);
}

void founding_wait_tick(struct core *core)
{
    uint64_t now = core_now_ms(core);
    buf_auto struct buf why = BUF_INIT;
    if (core->waits_to_join) joining_wait_tick(core);
    if (!core->waits_to_found) return;
    if (!core->waits_since_ms) core->waits_since_ms = now;
    /* The log is not blank if this master had data, or has received some from a leader. */
    bool blank = quorum_is_blank(core->quorum);
    if (!blank || members_may_found(&core->members, now, &why)) {
        core->waits_to_found = false;
        health_problem_clear(&core->health_problems, HEALTH_FOUNDING);
        if (!blank) return;
        trace_info("core", "all masters are connected and empty: bootstrapping a new cluster");
        quorum_allow_founding(core->quorum);
    } else if (now - core->waits_since_ms >= MEMBERS_SILENT_MS) {
        health_problem_set(
            &core->health_problems, HEALTH_FOUNDING, HEALTH_NOT_SERVING,
            ADVICE(ADVICE_MOUNT_DISK, .subject = core->options.data_dir),
            "%s has an empty directory, so it waits for the cluster's data. A new cluster "
            "begins only when all masters are connected and empty, but %s",
            core->options.name, why.data);
    }
}
