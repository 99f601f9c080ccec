#include "setup/upgrade/upgrade_internal.h"

#include "actors/objects/world/upgrade_record.h"
#include "terminal/confirm.h"

#include <inttypes.h>

/* A master that would start the old version, or a standby master that still runs it, could not read the new format. */
static int confirm_check(struct upgrade *u, struct error *err)
{
    int rc = upgrade_read_masters(u, NULL, err);
    for (size_t i = 0; !rc && i < u->cluster.master_count; i++) {
        const struct upgrade_member *m = &u->masters[i];
        if (strcmp(m->running.name, u->stored.to) == 0)
            rc = upgrade_member_check(m, &m->running, err);
        else
            rc = error_set(
                err, E_CONFLICT, "%s runs %s, not %s. Finish with 'logship upgrade' first%s",
                m->process->label, m->running.name, u->stored.to,
                u->stored.exists
                    ? ". To confirm the versions that run now instead, without a way back: "
                      "'kubectl delete secret -n " UPGRADE_NAMESPACE " " UPGRADE_SECRET "'"
                    : "");
    }
    return rc ? error_wrap(err, rc, "nothing was confirmed") : 0;
}

/* The deletion of the record is what the leader takes as the confirmation, so a missing one is written first. The level
 * then rises only as far as the leader knows all masters to support it at that moment. */
static int end_hold(struct upgrade *u, struct error *err)
{
    int rc = u->stored.exists ? 0 : stored_record_write(u->cluster.api, &u->stored, false, err);
    if (!rc) rc = stored_record_delete(u->cluster.api, err);
    if (!rc) rc = cluster_processes_refresh(&u->cluster, err);
    if (rc || mp_get(cluster_processes_status(&u->cluster), "upgrade").type == MP_END) return rc;
    return error_set(
        err, E_BUSY,
        "the cluster still waits for a confirmation, because a master was not connected "
        "or runs with --max-log-format. Fix that, and confirm again");
}

static int confirm_record(struct upgrade *u, struct error *err)
{
    buf_auto struct buf older = BUF_INIT;
    int rc = confirm_check(u, err);
    if (rc) return rc;
    rc = upgrade_list_older_nodes(u, u->stored.to, &older, err);
    if (rc) return error_wrap(err, rc, "nothing was confirmed");
    const uint64_t format = upgrade_supported_format(u);
    upgrade_say("All masters run %s.", u->masters[0].running.name);
    upgrade_warn(buf_str(&older));
    if (older.len)
        upgrade_say("These nodes keep working, but lack the new features until you upgrade them.");
    if (format > u->stored.log_format)
        upgrade_say("The log moves from format %" PRIu64 " to %" PRIu64
                    ". After that, the only way back to "
                    "%s is a backup, which loses all later changes.",
                    u->stored.log_format, format, u->stored.from);
    else
        upgrade_say("The log keeps format %" PRIu64 ", because the masters allow no newer one.",
                    format);
    if (u->stored.is_implied)
        upgrade_say("No preflight check and no backup are recorded for this upgrade; 'logship "
                    "upgrade' does both.");
    if (u->o->is_dry_run) return 0;
    if (!u->o->is_confirmed && !confirm("Confirm the upgrade"))
        return error_set(err, E_DENIED, "nothing was confirmed: answer yes, or give --yes");
    /* The question may have been open for a long time. */
    if (!u->o->is_confirmed) rc = confirm_check(u, err);
    if (!rc) rc = end_hold(u, err);
    if (!rc) upgrade_say("The upgrade is confirmed.");
    return rc;
}

int upgrade_confirm(const struct upgrade_options *o, struct error *err)
{
    struct upgrade u;
    int rc = upgrade_open(&u, o, err);
    const bool waits = u.stored.exists || u.stored.is_implied;
    if (!rc && waits) rc = confirm_record(&u, err);
    if (!rc && !waits) upgrade_say("No upgrade is waiting for a confirmation.");
    upgrade_close(&u);
    return rc;
}
