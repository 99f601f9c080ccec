/* Makes this machine the first master of a new, adopted or restored cluster. */
#pragma once

#include "setup/backup/fetch_args.h"
#include "setup/machine/machine.h"
#include "setup/settings/settings_manifest.h"

struct init_args {
    struct machine machine;
    const char *pod_ranges, *service_ranges, *legacy_behavior, *backup;
    const char *floating, *balancer;
    unsigned masters;
    bool adopts, yes;
    const char *settings_path;
    struct settings_manifest settings;
    struct fetch_args fetch;
};

/* Reads the file of --settings, and compares it with the other options. */
MUST_CHECK int init_read_settings(struct init_args *w, struct error *err);
MUST_CHECK int init_run(struct init_args *w, struct error *err);
