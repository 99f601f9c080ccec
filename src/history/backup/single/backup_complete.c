/* Finishes a backup that has been fully received. It verifies the log against the source's description, and folds it to
 * compute the final state. */
#include "base/files.h"
#include "base/mem.h"
#include "history/backup/single/backup_internal.h"
#include "history/backup/single/scratch_dir.h"
#include "store/compression/schedule.h"

#include <inttypes.h>
#include <stdio.h>

/* The number of entries between two keyframes, which is the spacing that a master keeps. */
enum { STATE_SPACING = 1000000 };
enum { COMPRESSED_FILE_MIN = 128 << 10 };

static int complete_check_log(struct backup_writer *w, struct error *err)
{
    if (!w->begun || w->input.len || w->keyframe)
        return error_set(err, E_CORRUPT, "the backup was cut short");
    if (!w->masters) return error_set(err, E_CORRUPT, "the log is empty");
    struct log_bounds bounds = store_bounds(w->store);
    if (bounds.last_index != w->info.index)
        return error_set(err, E_CORRUPT,
                         "the backup was cut short after entry %" PRIu64 " of %" PRIu64,
                         bounds.last_index, w->info.index);
    if (bounds.last_term == w->info.term && digest_equal(&bounds.chain, &w->info.chain)) return 0;
    return error_set(err, E_CORRUPT, "the entries do not match the master's log");
}

/* Folds the log up to this revision or to its end, and saves keyframes on the way. */
static int complete_fold_to(struct backup_writer *w, uint64_t revision, struct error *err)
{
    struct world *world = replay_world(w->replay);
    int rc = 0;
    while (!rc && world->revision < revision) {
        uint64_t next_keyframe = world->index + STATE_SPACING;
        world_begin_bulk(world);
        while (!rc && world->revision < revision && world->index < next_keyframe)
            rc = replay_step(w->replay, 0, err);
        world_end_bulk(world);
        if (rc == E_NOTFOUND) return 0;
        if (rc || world->index < next_keyframe) continue;
        rc = backup_writer_save_state(w, err);
        if (!rc) store_compress_keyframe(w->store, world->revision);
    }
    return rc;
}

static int complete_check_expected(struct backup_writer *w, struct error *err)
{
    struct digest chain;
    if (w->expected->index > w->info.index)
        return error_set(err, E_CORRUPT, "its log is cut short");
    int rc = store_chain_at(w->store, w->expected->index, &chain, err);
    if (!rc) rc = complete_fold_to(w, w->expected->revision, err);
    if (rc || (digest_equal(&chain, &w->expected->chain) &&
               digest_equal(&replay_world(w->replay)->digest, &w->expected->state)))
        return rc;
    return error_set(err, E_CORRUPT, "replaying its log does not reproduce the master's state");
}

static int complete_fold(struct backup_writer *w, bool checks_expected, struct error *err)
{
    bool is_known;
    int rc = replay_open_for(&w->replay, w->store, backup_writer_last_usable_revision(w, &is_known),
                             w->scratch ? w->scratch->canceled : NULL, err);
    if (!rc && checks_expected) rc = complete_check_expected(w, err);
    return rc ? rc : complete_fold_to(w, UINT64_MAX, err);
}

int backup_writer_drop_history(struct backup_writer *w, struct error *err)
{
    const struct log_bounds log = store_bounds(w->store);
    bool is_known, checks_expected = w->expected && w->expected->index <= log.last_index;
    backup_writer_last_usable_revision(w, &is_known);
    if (!is_known) return 0;
    store_committed_set(w->store, log.last_index);
    int rc = complete_fold(w, checks_expected, err);
    if (checks_expected) w->expected = NULL;
    if (!rc) rc = backup_writer_save_state(w, err);
    if (!rc) rc = keyframe_drop_before(w->store, replay_world(w->replay)->revision, err);
    replay_close(w->replay);
    w->replay = NULL;
    w->log_bytes = 0;
    return rc ? rc : store_reset(w->store, log.last_index, log.last_term, &log.chain, err);
}

int backup_writer_complete(struct backup_writer *w, struct error *err)
{
    static const struct digest unknown;
    int rc = complete_check_log(w, err);
    if (rc) return rc;
    store_committed_set(w->store, w->info.index);
    rc = complete_fold(w, w->expected != NULL, err);
    if (rc) return rc;
    const struct world *world = replay_world(w->replay);
    if (!digest_equal(&w->info.state, &unknown) &&
        (!digest_equal(&w->info.state, &world->digest) || w->info.revision != world->revision))
        return error_set(
            err, E_CORRUPT,
            "replaying the log does not reproduce the master's state at revision %" PRIu64,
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
    if (!rc && w->scratch) rc = scratch_dir_check_space(w->scratch, replay_state_bytes(world), err);
    if (!rc) rc = keyframe_create(w->store, &meta, &k, err);
    if (rc) return rc;
    rc = replay_save_state(world, k, err);
    if (!rc) return keyframe_finish(k, err);
    keyframe_abandon(k);
    return rc;
}

int backup_writer_settle_files(struct backup_writer *w, struct error *err)
{
    bool expands = !level_has_feature(replay_world(w->replay)->format, FEATURE_COMPRESSED_TRANSFER);
    replay_close(w->replay);
    w->replay = NULL;
    struct compressor *c = compressor_new(w->store, COMPRESSED_FILE_MIN);
    int rc = 0;
    while (expands && !rc && compressor_is_marked(c)) rc = compressor_expand(c, err);
    if (!expands &&
        compressor_inventory(c).uncompressed_bytes >= compression_default_limits.start_bytes) {
        rc = store_roll(w->store, err);
        /* A file that cannot be compressed is still valid, so that is no failure. */
        for (int last = rc; !last || (!rc && last == E_CORRUPT);)
            last = compressor_compress(c, true, NULL);
    }
    compressor_free(c);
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
