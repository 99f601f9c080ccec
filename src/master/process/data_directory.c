/* Opens the master's data directory, and tells the operator what to do if it is unsuitable or unusable. */
#include "master/process/master_internal.h"

#include "api/server/advice.h"
#include "base/files.h"
#include "base/trace.h"
#include "history/replay/catch_up.h"
#include "history/sites/site_file.h"
#include "master/process/filesystem.h"
#include "store/lifecycle/committer.h"

enum {
    /* A whole segment is resident while it is compressed, and a recorder must fit into a small pod. */
    RECORDING_SEGMENT_BYTES = 32 << 20,
};

int data_directory_open(struct master *m, struct error *err)
{
    struct store_options options = {
        .dir = m->options.dir, .create = true, .repairs = true, .no_sync = m->options.no_sync};
    if (m->options.core.is_recording) options.segment_bytes = RECORDING_SEGMENT_BYTES;
    int rc = store_open(&m->store, &options, err);
    if (!rc) rc = site_role_open(m, err);
    if (rc) return rc;
    if (!m->site.start.file.follows &&
        keyframe_catch_up(m->store, CATCH_UP_EVENTS, &m->options.core.folded, err))
        trace_warn("keyframe", "cannot write snapshots during startup, which will take longer: %s",
                   err->text);
    *err = (struct error){0};
    m->disk = committer_start(m->store, &m->inbox);
    return 0;
}

/* A store that cannot be opened for reading causes only a warning, because a start may be able to repair it. With a
 * site file, the master's ID and peers come from the directory, so the options are not compared with it. */
int data_directory_check(const struct master_options *o, struct error *err)
{
    const struct store_options options = {.dir = o->dir, .read_only = true, .check_later = true};
    mem_auto char *identity = mem_printf("%s/identity", o->dir),
                  *site = mem_printf("%s/" SITE_FILE, o->dir);
    struct disk disk = {0};
    struct error why = {0};
    if (!files_exists(identity)) return 0;
    int rc = store_hard_state_check(o->dir, err);
    if (rc || files_exists(site)) return rc;
    if (store_open(&disk.store, &options, &why)) {
        trace_warn("core", "the data directory could not be checked: %s", why.text);
        return 0;
    }
    rc = core_check_start(&o->core, &disk, err);
    store_close(disk.store);
    return rc;
}

void data_directory_check_filesystem(struct master *m)
{
    mem_auto char *type = filesystem_network_type(m->options.dir);
    if (type)
        health_problem_set(&m->core.health_problems, HEALTH_FILESYSTEM, HEALTH_NOTICE,
                           ADVICE(ADVICE_USE_LOCAL_DISK),
                           "its data directory is on a network filesystem (%s), where writes can "
                           "be lost and files damaged",
                           type);
}

const char *data_directory_advice(struct master *m)
{
    const struct advice replace =
        m->site.start.file.follows
            ? (struct advice){.id = ADVICE_FOLLOW_AGAIN}
            : advice_to_replace(m->options.core.name, m->options.manages_keys);
    if (m->options.core.is_recording) return "";
    if (!m->replace_advice.len) advice_put(&replace, &m->replace_advice);
    return m->replace_advice.data;
}

/* An error has no room for both a cause and the advice, so the advice has its own line. It comes first, because other
 * commands quote the last line of the log as the cause. */
int data_directory_explain(struct master *m, int rc)
{
    struct stale_disk_evidence evidence;
    if (m->store && !store_stale_disk_get(m->store, &evidence, NULL) &&
        evidence.refused == STALE_DISK_REMOVED)
        return MASTER_REMOVED;
    if (rc != E_CORRUPT || !*data_directory_advice(m)) return rc;
    buf_auto struct buf restore = BUF_INIT;
    advice_put(ADVICE(ADVICE_RESTORE_DIRECTORIES), &restore);
    trace_error("core", "%s", data_directory_advice(m));
    if (!m->site.start.file.follows)
        trace_error("core", "If no majority of the masters can run, restore instead. %s",
                    restore.data);
    return rc;
}
