/* Applies the options of `logship up` to the settings of a local cluster. If an existing cluster cannot be changed that
 * way, the error says what to do instead. This module does no I/O. */
#pragma once

#include "setup/local/cluster_dir.h"

#include <limits.h>

#define SETTING_NOT_GIVEN ULLONG_MAX

/* The options from the command line. An omitted number is SETTING_NOT_GIVEN, and an omitted string is NULL. */
struct settings_given {
    unsigned long long masters, nodes, sim_nodes, api_port;
    const char *runtime, *service_range;
};
struct settings_in_use {
    /* The highest number of a running node, or 0 if no node is running. */
    unsigned long long last_node;
    bool sim_nodes;
};

/* Returns the settings for a new cluster, with defaults for the options that were not given. */
struct cluster_settings settings_new(const struct settings_given *given);
/* Applies `given` to *s, and sets *changed if *s must be saved. Returns E_CONFLICT and leaves *s unchanged if an option
 * cannot be applied. The error message then names the option, both values and the remedy. `dir` is used only in that
 * message. */
int settings_change(struct cluster_settings *s, const struct settings_given *given,
                    const struct settings_in_use *used, const char *dir, bool *changed,
                    struct error *err);
