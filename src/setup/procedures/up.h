/* Starts a local cluster, or those of its processes that are not running. */
#pragma once

#include "setup/local/local_settings.h"
#include "setup/local/settings_change.h"

struct up_args {
    const char *dir;
    struct settings_given given;
    unsigned sim_delay;
    struct passed_options passed;
    struct local_settings settings;
    bool detach;
    /* The nodes cannot run on this machine, so the rest of the cluster was started without them. */
    bool nodes_missing;
};

/* Checks the options for logins and the audit policy together with the saved ones, because masters start with both.
 * Prints an error if they are invalid. */
bool up_passed_are_valid(const struct up_args *w);
/* Without `detach`, this returns only after a signal has stopped the cluster. */
MUST_CHECK int up_run(struct up_args *w, struct error *err);
