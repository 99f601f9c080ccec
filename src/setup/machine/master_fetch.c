#include "setup/machine/master_fetch.h"

#include "base/files.h"
#include "base/mem.h"
#include "history/backup/backup_folder.h"
#include "setup/backup/restored_keys.h"
#include "setup/machine/master_restore.h"
#include "setup/machine/master_setup.h"

static const char *fetch_directory(const struct machine *m)
{
    mem_auto char *dir = mem_printf("%s/fetched-backup", m->data_dir);
    return istr_of(dir);
}

bool master_fetch_has_written(const struct machine *m, const char *source)
{
    return source == fetch_directory(m); /* The path is interned. */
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
    if (!rc && m->master.exists) rc = master_restore_check_stopped(m, err);
    if (!rc) rc = files_make_dirs(m->data_dir, err);
    if (!rc) rc = folder_discard(fetch_directory(m), err);
    if (!rc) rc = fetch_args_run(args, *source, fetch_directory(m), &fetched, err);
    if (!rc) rc = fetch_install(m, &fetched, err);
    buf_free(&fetched.bundles);
    *source = fetch_directory(m);
    return rc;
}
