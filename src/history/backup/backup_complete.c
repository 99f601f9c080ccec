/* Finishes a backup that has been fully received. It verifies the log against the source's description, and folds it to
 * compute the final state. */
#include "base/files.h"
#include "base/mem.h"
#include "history/backup/backup_internal.h"

#include <inttypes.h>
#include <stdio.h>

/* The number of entries between two keyframes, which is the spacing that a master keeps. */
enum { STATE_SPACING = 1000000 };

static int complete_check_log(struct backup_writer *w, struct error *err)
{
    if (!w->begun || w->input.len || w->keyframe)
        return error_set(err, E_CORRUPT, "the backup was cut short");
    if (!w->masters) return error_set(err, E_CORRUPT, "there is nothing in this log");
    struct log_bounds bounds = store_bounds(w->store);
    if (bounds.last_index != w->info.index)
        return error_set(err, E_CORRUPT,
                         "the backup was cut short after entry %" PRIu64 " of %" PRIu64,
                         bounds.last_index, w->info.index);
    if (bounds.last_term == w->info.term && digest_equal(&bounds.chain, &w->info.chain)) return 0;
    return error_set(err, E_CORRUPT, "the entries are not those of the master's log");
}

static int complete_fold(struct backup_writer *w, struct error *err)
{
    uint64_t saved = 0;
    int rc = replay_open(&w->replay, w->store, UINT64_MAX, err);
    if (rc) return rc;
    const struct world *world = replay_world(w->replay);
    saved = world->index;
    while (!(rc = replay_step(w->replay, 0, err))) {
        if (world->index - saved < STATE_SPACING) continue;
        saved = world->index;
        rc = backup_writer_save_state(w, err);
        if (rc) return rc;
    }
    return rc == E_NOTFOUND ? 0 : rc;
}

int backup_writer_complete(struct backup_writer *w, struct error *err)
{
    static const struct digest unknown;
    int rc = complete_check_log(w, err);
    if (rc) return rc;
    store_committed_set(w->store, w->info.index);
    rc = complete_fold(w, err);
    if (rc) return rc;
    const struct world *world = replay_world(w->replay);
    if (!digest_equal(&w->info.state, &unknown) &&
        (!digest_equal(&w->info.state, &world->digest) || w->info.revision != world->revision))
        return error_set(err, E_CORRUPT,
                         "the log leads to another state than the one that the master has at "
                         "revision %" PRIu64,
                         w->info.revision);
    w->info.state = world->digest;
    w->info.revision = world->revision;
    w->info.time_ms = world->time_ms;
    return 0;
}

int backup_writer_save_state(struct backup_writer *w, struct error *err)
{
    return backup_writer_save_world(w, replay_world(w->replay), err);
}

int backup_writer_save_world(struct backup_writer *w, struct world *world, struct error *err)
{
    struct keyframe_meta meta = {.revision = world->revision,
                                 .index = world->index,
                                 .time_ms = world->time_ms,
                                 .state = world->digest,
                                 .configuration_index = w->configuration_index,
                                 .configuration = {w->configuration.data, w->configuration.len}};
    struct keyframe_writer *k;
    int rc = store_term_at(w->store, meta.index, &meta.term, err);
    if (!rc) rc = store_chain_at(w->store, meta.index, &meta.chain, err);
    if (!rc) rc = keyframe_create(w->store, &meta, &k, err);
    if (rc) return rc;
    rc = replay_save_state(world, k, err);
    if (!rc) return keyframe_finish(k, err);
    keyframe_abandon(k);
    return rc;
}

static int remove_locks(const char *dir, struct error *err)
{
    uint64_t *firsts = NULL;
    size_t n = 0;
    mem_auto char *log = mem_printf("%s/log", dir), *own = mem_printf("%s/lock", dir);
    int rc = files_numbers(log, ".mdb-lock", &firsts, &n, err);
    for (size_t i = 0; !rc && i < n; i++) {
        mem_auto char *path = mem_printf("%s/%020" PRIu64 ".mdb-lock", log, firsts[i]);
        rc = files_remove(path, err);
    }
    mem_free(firsts);
    return rc ? rc : files_remove(own, err);
}

int backup_writer_close(struct backup_writer *w, struct error *err)
{
    replay_close(w->replay);
    store_close(w->store);
    w->replay = NULL;
    w->store = NULL;
    return remove_locks(w->partial, err);
}
