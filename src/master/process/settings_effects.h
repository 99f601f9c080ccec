/* Puts settings into effect in all parts of a master. It runs on the core thread. Code that reads its setting with
 * setting_text or setting_number needs nothing here. */
#pragma once

#include "master/settings/rules/settings.h"
#include "proto/log/past_drop.h"
#include "proto/scalar/address.h"

struct master;

struct settings_effects {
    struct settings current; /* The settings of the last call. */
    uint64_t failed;         /* Those of them that are not in effect because of an error. */
    /* The memory into which the core's options point. */
    struct live_settings live;
    char keep_past[KEEP_PAST_TEXT];
    struct ip_range pod_ranges[2], service_ranges[2];
};

/* Prepares m->options and the shared components, before the store, the core and the edges are opened. It fails only
 * because of the master's own options. Other errors are left for settings_effects_change to retry and return. */
int settings_effects_start(struct master *m, const struct settings *s, struct error *err);
/* Applies what has changed or has failed before, except for the settings that need a restart. An error in one setting
 * does not hold up the others. */
int settings_effects_change(struct master *m, const struct settings *s, struct error *err);
/* Returns the current value, in the spelling of the master's option if that has the same meaning. */
const char *settings_effects_spelling(const struct master *m, enum setting which);
