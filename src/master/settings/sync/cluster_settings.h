/* Keeps a master in step with the cluster's settings (master/settings/rules/settings_rules.h). It merges the stored
 * settings with the master's options, has the result put into effect, and compares it with the other masters. On a
 * voter, it also adopts the options on which all agree. Use it only on the core thread. */
#pragma once

#include "master/master.h"
#include "master/settings/rules/settings_rules.h"
#include "master/settings/sync/settings_copy.h"

struct record_list;

enum { SETTINGS_RETRY_MS = 1000 };

struct cluster_settings {
    /* The caller sets these four fields. `core` need not be open before the first turn. */
    const struct master_options *options;
    const struct seal_keys *keys;
    struct core *core;
    int (*put_into_effect)(struct cluster_settings *c, const struct settings *s, struct error *err);

    struct settings_copy file;
    struct settings merged;  /* The values that this master should use. */
    struct settings started; /* The values with which it has started. */
    struct settings_report report;
    struct settings_masters masters;
    uint64_t held; /* The result of settings_held. */
    /* Why the Secret cannot be read or written, and why `merged` is not in effect. A code of 0 means no error. */
    struct error unreadable, unwritten, failure;
    /* The lines that name the differences between the masters. */
    struct buf differences;

    /* The master has started without a copy of the settings, and does not know yet whether it lacks any. */
    bool is_new;
    /* The first settings that the master has read need a restart, which the caller must carry out. */
    bool wants_restart;

    uint64_t secrets_revision; /* When the Secrets had last changed at the previous turn. */
    uint64_t retry_ms, write_due_ms, held_since_ms;
    bool needs_merge, needs_adoption, is_unsaved, is_writing, leads;
};

/* Reads the master's copy of the settings, and sets c->started. */
void cluster_settings_open(struct cluster_settings *c);
/* Call this after each turn of the core. It puts changed settings into effect. */
void cluster_settings_turn(struct cluster_settings *c);
/* Brings the stored settings and the reports of the masters up to date. */
void cluster_settings_update(struct cluster_settings *c);
/* Call this before each tick of the core that runs the jobs. */
void cluster_settings_tick(struct cluster_settings *c);
/* Reports that c->options->given or c->keys has changed. */
void cluster_settings_reload(struct cluster_settings *c);

/* Starts the write that an adoption needs, or with `checks_key` a new seal key (settings_writes.c). */
void cluster_settings_write(struct cluster_settings *c, bool checks_key);
/* Refuses a value that an older master does not know, because that master would then ignore all stored settings. */
MUST_CHECK int cluster_settings_check_level(const struct cluster_settings *c,
                                            const struct settings *next, struct error *err);
/* Returns the command that replaces the stored settings, unless somebody else changes them first. */
struct command *cluster_settings_command(struct cluster_settings *c,
                                         const struct stored_settings *next, istr user);
/* Adds the command-line words that a joining master inherits (inherited_options.c). */
void cluster_settings_put_inherited(const struct cluster_settings *c, struct record_list *words);
