#include "setup/machine/master_restore.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "history/backup/single/backup_folder.h"
#include "history/replay/log_source.h"
#include "history/sites/site_file.h"
#include "master/keys/seal_key.h"
#include "master/members/key_check.h"
#include "setup/backup/old_masters_ask.h"
#include "setup/backup/restored_keys.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"

#include <stdio.h>

static const char *fetch_directory(const struct machine *m)
{
    return istr_printf("%s/fetched-backup", m->data_dir);
}

static int refuse_seal_key(const char *file, struct error *err)
{
    return error_set(err, E_CONFLICT,
                     "%s lacks the key that encrypts the Secrets of this backup; restore the key "
                     "file that was in use when the backup was taken",
                     file);
}

static int check_backup(const struct machine *m, const struct backup_info *info, struct error *err)
{
    const char *cluster = master_setup_option(m, "--cluster"),
               *file = master_setup_option(m, "--seal-key");
    struct seal_file seal;
    if (cluster && strcmp(cluster, info->cluster) != 0)
        return error_set(
            err, E_CONFLICT,
            "the data to restore is from cluster %s, but the machine belongs to cluster %s",
            info->cluster, cluster);
    int rc = seal_key_read(file, true, &seal, err);
    if (rc || !fingerprint_is_set(&info->seal_key)) return rc;
    for (unsigned i = 0; i < seal.keys.count; i++) {
        struct fingerprint key = fingerprint_of(
            (struct str){(const char *)seal.keys.keys[i], SEAL_KEY_BYTES}, info->cluster);
        if (fingerprint_equal(&key, &info->seal_key)) return 0;
    }
    return refuse_seal_key(file, err);
}

/* This machine's files may know masters and sites that were added after the backup. */
static void add_known_masters(const struct machine *m, struct old_masters *old)
{
    const char *dir = master_setup_option(m, "--dir");
    mem_auto struct site_file *site = mem_new(struct site_file);
    struct master_list known = {0};
    master_setup_list_masters(m, true, &known, NULL);
    old_masters_add_group(old, known.apis.items, known.apis.count, true);
    mem_free((void *)known.apis.items);
    if (dir && !site_file_load(dir, site, &(struct error){0}))
        old_masters_add_sites(old, &site->view);
}

/* Fails if the old cluster still runs. `restored` is NULL before the backup has been read. */
static int check_old_masters(const struct machine *m, const struct restore_preview *restored,
                             struct error *err)
{
    old_masters_auto struct old_masters old = {.cluster = master_setup_option(m, "--cluster"),
                                               .own_host = machine_public_address(m)};
    buf_auto struct buf warnings = BUF_INIT;
    struct error why = {0};
    add_known_masters(m, &old);
    if (restored) old_masters_add_restored(&old, restored);
    old_masters_ask(&old, master_setup_option(m, "--ca"), master_setup_option(m, "--ca-key"));
    if (old_masters_check(&old, &why))
        return error_set(err, E_CONFLICT,
                         "%.160s and would go on as a second cluster, so nothing was restored. To "
                         "test the backup: 'logship backup rehearse'. To restore it, stop the "
                         "masters of all sites first. To replace only this master: 'logship join'",
                         why.text);
    if (restored) old_masters_put_warnings(&old, &warnings);
    progress_line_erase();
    if (warnings.len) fputs(warnings.data, stderr);
    return 0;
}

/* Tries the seal key on the restored Secrets, since not every backup records the key's fingerprint. */
static int check_restored(void *machine, const struct restore_preview *p, struct error *err)
{
    const char *file = master_setup_option(machine, "--seal-key");
    struct seal_file seal;
    /* A saved admin.conf may predate the masters that the backup lists. */
    int rc = check_old_masters(machine, p, err);
    if (!rc) rc = seal_key_read(file, true, &seal, err);
    if (rc || key_check_secrets(p->world, seal_can_decrypt, &seal.keys) != EVIDENCE_CANNOT_DECRYPT)
        return rc;
    return refuse_seal_key(file, err);
}

/* A backup is checked while the master is still running. A master's data directory can be read only after the master
 * has stopped. */
static int restore_data(struct machine *m, const char *path, const char *branch,
                        uint64_t last_master, struct restore_result *out, struct error *err)
{
    struct backup_source from;
    int rc = files_exists(istr_printf("%s/%s", path, BACKUP_FILE)) ||
                     !files_exists(istr_printf("%s/identity", path))
                 ? 0
                 : service_stop(m, &m->master, err);
    PROGRESS_LINE(step, "Restoring");
    /* The path of a fetched backup is interned, so an equal path that the user gave does not count. */
    if (!rc)
        rc = path == fetch_directory(m) ? backup_source_take(&from, path, err)
                                        : backup_source_open(&from, path, branch, err);
    if (rc) return rc;
    struct restore_options options = {.into = m->data_dir,
                                      .alone = true,
                                      .host = machine_public_address(m),
                                      .now_ms = clock_wall_ms(),
                                      .check = check_restored,
                                      .last_master = last_master,
                                      .ctx = m};
    rc = master_ids_find_last(m->data_dir, &options.last_master, err);
    if (!rc) rc = check_backup(m, &from.info, err);
    if (!rc) rc = restore_masters(&from, &options, out, err);
    progress_line_end(&step);
    if (!rc) restore_check_clock(out, options.now_ms);
    backup_source_close(&from);
    return rc;
}

int master_restore_data(struct machine *m, const char *path, const char *branch,
                        struct restore_result *out, struct error *err)
{
    static struct master_list known;
    /* Errors are ignored, because a restored config directory may lack admin.conf. */
    master_setup_list_masters(m, true, &known, NULL);
    int rc = check_old_masters(m, NULL, err);
    return rc ? rc : restore_data(m, path, branch, known.last_id, out, err);
}

void master_fetch_discard(const struct machine *m)
{
    (void)folder_discard(fetch_directory(m), NULL); /* The next restore removes any leftovers. */
}

static const char *fetch_existing_file(void *machine, const char *option)
{
    return master_setup_option(machine, option);
}

/* A master of this cluster keeps its own options. */
static int fetch_install(struct machine *m, const struct fetch_result *fetched, struct error *err)
{
    const char *cluster = master_setup_option(m, "--cluster");
    const struct restored_keys where = {.dir = m->config_dir,
                                        .existing = fetch_existing_file,
                                        .ctx = m,
                                        .is_member = cluster != NULL};
    struct option_list options = {0};
    if (cluster && strcmp(cluster, fetched->info.cluster) != 0)
        return error_set(err, E_CONFLICT,
                         "the backup is from cluster %s, but this machine belongs to cluster %s",
                         fetched->info.cluster, cluster);
    int rc = files_make_dirs(m->config_dir, err);
    if (!rc) rc = restored_keys_install(mp_read_buf(&fetched->bundles), &where, &options, err);
    if (!rc && !cluster) options_file_merge(&m->master.options, &options);
    mem_free((void *)options.items);
    return rc;
}

int master_fetch_backup(struct machine *m, const struct fetch_args *args, const char **source,
                        struct error *err)
{
    struct fetch_result fetched = {0};
    bool is_location;
    int rc = fetch_args_detect(args, *source, &is_location, err);
    if (rc || !is_location) return rc;
    /* The keys of a master whose cluster still runs must not be touched. */
    if (m->master.exists) rc = machine_find_address(m, NULL, err);
    if (!rc && m->master.exists) rc = check_old_masters(m, NULL, err);
    if (!rc) rc = files_make_dirs(m->data_dir, err);
    if (!rc) rc = folder_discard(fetch_directory(m), err);
    if (!rc) rc = fetch_args_run(args, *source, fetch_directory(m), &fetched, err);
    if (!rc) rc = fetch_install(m, &fetched, err);
    buf_free(&fetched.bundles);
    *source = fetch_directory(m);
    return rc;
}
