/* `logship upgrade` restarts the masters and nodes with the version that is installed on their machines.
 * docs/run/upgrade.md describes the procedure. */
#pragma once

#include "client/session.h"

/* The checks that an operator can turn off. No option lets the command restart a master while another is down. */
enum upgrade_check {
    UPGRADE_CHECK_HEALTH,
    UPGRADE_CHECK_NODES,
    UPGRADE_CHECK_PREFLIGHT,
    UPGRADE_CHECK_BACKUP,
    UPGRADE_CHECKS
};

struct upgrade_options {
    const struct access_options *access;
    struct session *session;
    bool is_dry_run, is_confirmed;
    bool ignores[UPGRADE_CHECKS];
    const char *backup_dir; /* It may be NULL. */
    unsigned batch_size;    /* It is 0 for the default. */
    /* The longest wait for one step, and how long the cluster must then stay healthy. */
    uint64_t timeout_ms, pause_ms;
};

MUST_CHECK int upgrade_run(const struct upgrade_options *o, struct error *err);
/* Ends the upgrade, after which the cluster may move to a log format that the old version cannot read. */
MUST_CHECK int upgrade_confirm(const struct upgrade_options *o, struct error *err);
