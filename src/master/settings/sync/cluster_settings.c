#include "master/settings/sync/cluster_settings.h"

#include "actors/admission/admission.h"
#include "actors/system/guarded_objects.h"
#include "base/mem.h"
#include "base/trace.h"
#include "master/settings/sync/network_settings.h"
#include "master/settings/sync/settings_peers.h"
#include "master/settings/sync/settings_problems.h"

#include <inttypes.h>

/* --- This master's values --- */

/* The removal of an option matters only while the cluster has a value that was adopted from it. */
static void describe_options(struct cluster_settings *c)
{
    struct settings_report *r = &c->report;
    uint64_t given = 0;
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        const char *text = c->options->given.of[i];
        r->given[i] = text ? setting_digest(text) : 0;
        if (text) given |= setting_bit(i);
    }
    r->revision = c->file.revision;
    r->ignores_cluster = c->options->ignores_cluster_settings;
    r->withdrawn = c->file.options & ~given & stored_settings_adopted(&c->file.stored);
    c->is_unsaved |= c->file.options != (given | r->withdrawn);
    c->file.options = given | r->withdrawn;
}

static void log_superseded_options(const struct cluster_settings *c)
{
    const uint64_t superseded = settings_superseded(&c->file.stored, &c->report);
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (superseded & setting_bit(i))
            trace_info("settings",
                       "--%s has no effect, because 'logship settings apply' has superseded it",
                       setting_rows[i].option);
}

/* An option can contradict a stored setting of its group. The master then takes that whole group from its options,
 * which were checked at its start, so that the other settings still take effect. */
static int find_usable_values(const struct cluster_settings *c, struct settings *out,
                              struct error *err)
{
    const uint64_t overridden = settings_overridden(&c->file.stored, &c->report);
    const int rc = settings_check(&c->merged, err);
    unsigned groups = 0;
    for (enum setting i = 0; rc && i < SETTING_COUNT; i++)
        if (overridden & setting_bit(i) && setting_rows[i].group &&
            setting_rows[i].group != GROUP_NETWORK &&
            !(setting_rows[i].traits & SETTING_MAY_DIFFER))
            groups |= 1u << setting_rows[i].group;
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        settings_set(out, i,
                     groups & 1u << setting_rows[i].group ? c->options->given.of[i]
                                                          : c->merged.of[i]);
    if (c->held & setting_bit(SETTING_TERMINATED_POD_GC_THRESHOLD))
        settings_set(out, SETTING_TERMINATED_POD_GC_THRESHOLD, "0");
    return rc;
}

void cluster_settings_open(struct cluster_settings *c)
{
    struct error err = {0};
    if (settings_copy_read(c->options->dir, c->keys, &c->file, &err))
        trace_warn("settings",
                   "using only the command-line options until the cluster's settings are read from "
                   "the log: %s",
                   err.text);
    describe_options(c);
    settings_merge(&c->file.stored, &c->report, &c->options->given, &c->merged);
    log_superseded_options(c);
    if (find_usable_values(c, &c->started, &err) && settings_check(&c->started, &err))
        for (enum setting i = 0; i < SETTING_COUNT; i++)
            settings_set(&c->started, i, c->options->given.of[i]);
    c->needs_merge = true;
    c->is_new = !c->file.revision;
}

static void use_merged_values(struct cluster_settings *c)
{
    settings_auto struct settings usable = {0};
    struct error err = {0};
    c->failure.code = find_usable_values(c, &usable, &c->failure);
    if ((!c->failure.code || !settings_check(&usable, &err)) &&
        c->put_into_effect(c, &usable, &err))
        c->failure = err;
    c->report.has_failed = c->failure.code || c->unreadable.code;
    c->report.needs_restart = 0;
    for (enum setting i = 0; i < SETTING_COUNT; i++)
        if (setting_rows[i].traits & SETTING_NEEDS_RESTART &&
            strcmp(settings_get(&c->started, i), settings_get(&usable, i)) != 0)
            c->report.needs_restart |= setting_bit(i);
}

/* --- The Secret --- */

/* Returns whether the settings file is newer than the state, as on a voter that has only loaded a keyframe so far. A
 * standby master folds its whole log at startup, so a lower revision there means that it has discarded entries. */
static bool state_is_older_than_copy(const struct cluster_settings *c, const struct object *secret)
{
    const struct core *core = c->core;
    return core->world->revision < c->file.revision && !system_leads(core->system) &&
           !(core->follows && secret);
}

/* A new master passes through all earlier settings as it folds the log, and must serve under none of them. It waits for
 * the oldest settings that another master uses. */
static bool awaits_first_settings(const struct cluster_settings *c)
{
    uint64_t oldest = 0;
    for (unsigned i = 1; c->is_new && i < c->masters.count; i++) {
        const uint64_t revision = c->masters.items[i].report.revision;
        if (revision && (!oldest || revision < oldest)) oldest = revision;
    }
    return c->core->world->revision < oldest && !system_leads(c->core->system);
}

/* A master that joins gets its log from one that has the settings, if there are any. */
static bool knows_first_settings(const struct cluster_settings *c)
{
    const struct core *core = c->core;
    bool has_heard = false;
    for (unsigned i = 1; i < c->masters.count; i++) has_heard |= c->masters.items[i].is_live;
    if (c->file.revision || system_leads(core->system)) return true;
    return has_heard && !awaits_first_settings(c) &&
           (core->world->revision || !(core->options.joins || core->follows));
}

static void check_first_settings(struct cluster_settings *c)
{
    struct health_problems *problems = &c->core->health_problems;
    c->wants_restart = c->file.revision && c->report.needs_restart && !c->is_unsaved;
    if (c->wants_restart) trace_info("settings", "restarting with the cluster's settings");
    c->is_new = !knows_first_settings(c);
    if (awaits_first_settings(c) || c->wants_restart)
        health_problem_set(problems, HEALTH_FIRST_SETTINGS, HEALTH_NOT_SERVING | HEALTH_TRANSIENT,
                           NULL, "it is waiting for the cluster's settings to be replicated");
    else
        health_problem_clear(problems, HEALTH_FIRST_SETTINGS);
}

/* If the Secret cannot be read, the previous settings stay in effect. */
static void read_secret(struct cluster_settings *c, bool retries)
{
    struct object *secret = settings_secret_find(c->core->world);
    const uint64_t revision = secret ? secret->revision : 0;
    if (state_is_older_than_copy(c, secret) || awaits_first_settings(c) ||
        (c->unreadable.code ? !retries : revision == c->file.revision))
        return;
    buf_auto struct buf packed = BUF_INIT;
    struct stored_settings stored = {0};
    c->needs_merge = true;
    c->unreadable.code = 0;
    if (secret && private_secret_open(&settings_secret, c->keys, secret, &packed) < 0) {
        error_set(&c->unreadable, E_CORRUPT,
                  "none of the encryption keys in --seal-key decrypts them");
        return;
    }
    if (secret && stored_settings_read(buf_str(&packed), &stored, &c->unreadable)) return;
    if (stored.version != c->file.stored.version)
        trace_info("settings", "using version %" PRIu64 " of the cluster's settings",
                   stored.version);
    stored_settings_free(&c->file.stored);
    c->file.stored = stored;
    c->file.revision = revision;
    c->is_unsaved = true;
}

/* --- Turns and ticks --- */

static void compare_with_masters(struct cluster_settings *c)
{
    const uint64_t held =
        c->unreadable.code ? UINT64_MAX : settings_held(&c->file.stored, &c->masters);
    if (held != c->held) {
        c->needs_merge = true;
        c->held_since_ms = core_now_ms(c->core);
    }
    c->held = held;
    c->core->holds_history = held & setting_bit(SETTING_KEEP_PAST);
    c->needs_adoption = true;
    buf_clear(&c->differences);
    settings_put_differences(&c->file.stored, &c->masters, &c->differences);
}

/* Raising the level cannot be undone, so an option of one master does not override a stored "required". */
static void limit_cluster_level(const struct cluster_settings *c)
{
    struct level_limits *limits = admission_level_limits(c->core->world->admission);
    limits->requires_confirmation =
        !settings_is_default(&c->merged, SETTING_UPGRADE_CONFIRMATION) ||
        !settings_is_default(&c->file.stored.values, SETTING_UPGRADE_CONFIRMATION);
    limits->settings_revision = c->file.revision;
}

static void refresh_settings(struct cluster_settings *c)
{
    struct error err = {0};
    if (c->needs_merge) {
        describe_options(c);
        settings_merge(&c->file.stored, &c->report, &c->options->given, &c->merged);
    }
    if (settings_peers_gather(c->core, &c->report, &c->masters) || c->needs_merge)
        compare_with_masters(c);
    if (!c->needs_merge) return;
    c->needs_merge = false;
    use_merged_values(c);
    limit_cluster_level(c);
    /* A failure is not reported here, because the checks of the disk report it. */
    if (c->is_unsaved)
        c->is_unsaved = settings_copy_write(c->options->dir, c->keys, &c->file, &err);
    c->masters.items[0].report = c->report;
    settings_report_write(&c->report, c->core->members.own.settings);
    members_changed(&c->core->members);
}

static void update_settings(struct cluster_settings *c, bool retries)
{
    /* What a new master may read depends on the latest reports of the others. */
    if (c->is_new) refresh_settings(c);
    read_secret(c, retries);
    refresh_settings(c);
    if (c->is_new) check_first_settings(c);
    network_settings_publish(c);
}

void cluster_settings_update(struct cluster_settings *c)
{
    update_settings(c, true);
}

void cluster_settings_turn(struct cluster_settings *c)
{
    struct world *w = c->core->world;
    /* A node may connect before the first tick. */
    if (c->needs_merge) network_settings_publish(c);
    if (c->secrets_revision == world_changed(w, kind_secret)) return;
    c->secrets_revision = world_changed(w, kind_secret);
    const struct object *secret = settings_secret_find(w);
    if (secret && secret->revision != c->file.revision) update_settings(c, false);
}

void cluster_settings_tick(struct cluster_settings *c)
{
    buf_auto struct buf lines = BUF_INIT;
    const bool retries = core_now_ms(c->core) >= c->retry_ms;
    if (retries) c->retry_ms = core_now_ms(c->core) + SETTINGS_RETRY_MS;
    c->needs_merge |= retries && (c->failure.code || c->is_unsaved);
    update_settings(c, retries);
    cluster_settings_write(c, retries);
    settings_put_problems(c, &lines);
    health_problem_set_lines(&c->core->health_problems, HEALTH_SETTINGS, HEALTH_NOTICE,
                             buf_str(&lines));
}

void cluster_settings_reload(struct cluster_settings *c)
{
    c->needs_merge = true;
    c->is_unsaved |= c->file.revision || c->file.options;
}
