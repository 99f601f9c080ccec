#include "setup/local/local_settings.h"

#include "base/mem.h"
#include "master/keys/seal_key.h"
#include "master/settings/sync/settings_copy.h"
#include "setup/local/cluster_status.h"
#include "setup/settings/settings_start.h"

#include <stdio.h>
#include <stdlib.h>

static bool is_new_cluster(const char *dir)
{
    struct cluster_dir existing;
    bool is_new = cluster_dir_open(&existing, dir, NULL, NULL) || !existing.settings.started;
    mem_free(existing.path);
    return is_new;
}

int local_settings_read(struct local_settings *s, const char *dir, struct passed_options *passed,
                        const char **service_range, struct error *err)
{
    int rc = 0;
    for (enum setting which = 0; !rc && which < SETTING_COUNT; which++) {
        const char *text = which == SETTING_SERVICE_CLUSTER_IP_RANGE
                               ? *service_range
                               : passed_options_get(passed, setting_rows[which].option);
        if (text) rc = settings_read_option(&s->options, which, text, err);
    }
    s->is_new_cluster = is_new_cluster(dir);
    if (rc || !s->path) return rc;
    rc = settings_manifest_read(s->path, &s->file, err);
    if (!rc)
        rc = settings_start_check(&s->file, &s->options, passed_options_get(passed, LEGACY_KEY),
                                  s->is_new_cluster, err);
    if (rc) return rc;
    settings_start_put_words(&s->file, s->is_new_cluster, &passed->words);
    if (s->is_new_cluster && !*service_range)
        *service_range = s->file.values.of[SETTING_SERVICE_CLUSTER_IP_RANGE];
    return 0;
}

int local_settings_save(struct local_settings *s, struct cluster_dir *d,
                        const struct passed_options *passed, bool masters_run, struct error *err)
{
    const struct cluster_settings before = d->settings;
    bool has_changed = passed_options_save(&d->settings.kept, passed, d->created);
    for (enum setting which = 0; which < SETTING_COUNT; which++) {
        const char *option = setting_rows[which].option;
        if (passed_options_get(&before.kept, option) !=
            passed_options_get(&d->settings.kept, option))
            s->changed |= setting_bit(which);
    }
    d->settings.pending = masters_run ? before.pending | s->changed : 0;
    return has_changed || d->settings.pending != before.pending ? cluster_dir_save(d, err) : 0;
}

/* Applying a setting supersedes only the options with which masters run. One that is merely saved would look newer at
 * the next start, and revert the setting. */
static int forget_pending(struct cluster_dir *d, const struct settings_manifest *applied,
                          struct error *err)
{
    uint64_t outdated = d->settings.pending & settings_manifest_keys(applied);
    for (enum setting which = 0; which < SETTING_COUNT; which++)
        if (outdated & setting_bit(which))
            passed_options_set(&d->settings.kept, setting_rows[which].option, NULL);
    d->settings.pending &= ~outdated;
    return outdated ? cluster_dir_save(d, err) : 0;
}

/* Returns whether an applied file, rather than an option, decides the setting. */
static bool is_decided_by_file(struct mp state, enum setting which)
{
    struct str name = str_of(setting_rows[which].name);
    if (mp_list_has(mp_get(state, "adopted"), name)) return false;
    mp_each(it, mp_get(state, "masters"))
        if (mp_list_has(mp_get(it.value, "superseded"), name)) return true;
    return mp_get_str(mp_get(state, "settings"), name).type != MP_END;
}

/* Adds those options to s->file that must be applied to take effect. Without --settings, that file is made from the
 * settings that were applied last, and gets a name only if an option changes them. */
static int add_options(struct local_settings *s, struct mp state, struct error *err)
{
    settings_auto struct settings stored = {0};
    uint64_t nulls = 0;
    int rc = settings_read(mp_get(state, "settings"), &stored, &nulls, err);
    uint64_t different = settings_differences(&stored, &s->options);
    for (enum setting which = 0; !rc && which < SETTING_COUNT; which++) {
        const char *option = s->options.of[which];
        if (!is_decided_by_file(state, which) ||
            settings_manifest_keys(&s->file) & setting_bit(which))
            continue;
        if (option && different & setting_bit(which) && !s->path) s->file.name = "the options";
        if (option && !*option)
            s->file.nulls |= setting_bit(which);
        else if (option || !s->path)
            settings_set(&s->file.values, which, option ? option : stored.of[which]);
    }
    return rc;
}

/* Masters that do not know or cannot decrypt stored settings use their options, so that is no failure. */
static int compare_options(struct local_settings *s, const struct cluster_dir *d, struct error *err)
{
    cluster_client_auto struct cluster_client client = {.dir = d};
    buf_auto struct buf state = BUF_INIT;
    bool has_options = false;
    for (enum setting which = 0; which < SETTING_COUNT; which++)
        has_options |= s->options.of[which] != NULL;
    if (!has_options || s->is_new_cluster) return 0;
    if (!cluster_get(&client, "/logship/settings", &state))
        return add_options(s, mp_read_buf(&state), err);
    puts("  no master reported cluster settings; if any were applied, they may supersede the "
         "options");
    return 0;
}

/* A new option takes effect without a question, as it does on a master. A repeated one may come from an old script. */
static enum settings_consent consent_of(const struct local_settings *s, const struct cluster_dir *d)
{
    if (d->created) return SETTINGS_NEW_CLUSTER;
    bool repeats =
        s->options.of[SETTING_KEEP_PAST] && !(s->changed & setting_bit(SETTING_KEEP_PAST));
    return s->yes || s->is_new_cluster || (!s->path && !repeats) ? SETTINGS_CONFIRMED
                                                                 : SETTINGS_ASK;
}

int local_settings_apply(struct local_settings *s, struct cluster_dir *d, struct error *err)
{
    const struct access_options access = cluster_admin_access(d);
    int rc = compare_options(s, d, err);
    if (rc || !s->file.name) return rc;
    rc = settings_manifest_apply(&access, &s->file, consent_of(s, d), err);
    return rc ? rc : forget_pending(d, &s->file, err);
}

int local_settings_note_applied(const struct access_options *access,
                                const struct settings_manifest *f, struct error *err)
{
    const char *given = access->kubeconfig ? access->kubeconfig : getenv("KUBECONFIG");
    mem_auto char *dir = given ? realpath(given, NULL) : NULL;
    struct cluster_dir d;
    if (!dir || !str_ends(str_of(dir), "/kubeconfig")) return 0;
    *strrchr(dir, '/') = '\0';
    int rc = cluster_dir_open(&d, dir, NULL, NULL) ? 0 : forget_pending(&d, f, err);
    mem_free(d.path);
    return rc;
}

static void read_newest_copy(const struct cluster_dir *d, struct stored_settings *out)
{
    struct seal_file seal;
    if (seal_key_read(cluster_file(d, "seal.key"), true, &seal, NULL)) return;
    for (unsigned k = 1; k <= d->settings.masters; k++) {
        struct settings_copy copy = {0};
        if (!settings_copy_read(cluster_file(d, "m%llu", cluster_master(d, k)), &seal.keys, &copy,
                                NULL) &&
            copy.stored.version > out->version) {
            stored_settings_free(out);
            *out = copy.stored;
        } else {
            stored_settings_free(&copy.stored);
        }
    }
}

void local_settings_into_options(struct cluster_dir *d)
{
    stored_settings_auto struct stored_settings stored = {0};
    read_newest_copy(d, &stored);
    for (enum setting which = 0; which < SETTING_COUNT; which++) {
        if (!stored.origins[which].is_applied || setting_rows[which].traits & SETTING_IS_FILE)
            continue;
        const char *value =
            settings_is_default(&stored.values, which) ? NULL : istr_of(stored.values.of[which]);
        passed_options_set(&d->settings.kept, setting_rows[which].option, value);
        if (which == SETTING_SERVICE_CLUSTER_IP_RANGE)
            snprintf(d->settings.service_range, sizeof d->settings.service_range, "%s",
                     str_not_null(value));
    }
}
