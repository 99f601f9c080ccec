#include "history/archive/archive_verify.h"

#include "base/mem.h"
#include "history/archive/key_bundle.h"
#include "history/backup/backup_folder.h"
#include "history/backup/backup_internal.h"
#include "store/log/record.h"

#include <raft.h>

struct verifier {
    struct archive_sink sink;
    const struct backup_info *info;
    struct backup_writer *writer; /* It receives only the keyframe. */
    struct world
        *world; /* The state, which is NULL before the first entry and then in bulk mode. */
    uint64_t index;
    struct digest chain;
    bool has_matched; /* The state and the chain were compared with the manifest. */
};

static int verifier_frame(struct archive_sink *sink, struct str frame, struct error *err)
{
    struct verifier *v = container_of(sink, struct verifier, sink);
    return backup_writer_write(v->writer, frame.p, frame.n, err);
}

/* Compares the state with the one that the master had when it took the backup, once that point is reached. */
static int verifier_compare(struct verifier *v, struct error *err)
{
    if (v->index != v->info->index) return 0;
    world_end_bulk(v->world);
    v->has_matched = digest_equal(&v->chain, &v->info->chain) &&
                     digest_equal(&v->world->digest, &v->info->state);
    world_begin_bulk(v->world);
    if (v->has_matched) return 0;
    return error_set(err, E_CORRUPT, "its log does not lead to the state that the master had");
}

static int verifier_load_state(struct verifier *v, struct error *err)
{
    struct replay *replay;
    if (v->world) return 0;
    if (!v->writer->begun || v->writer->keyframe)
        return error_set(err, E_CORRUPT, "its state is cut short");
    const struct log_bounds bounds = store_bounds(v->writer->store);
    int rc = replay_open(&replay, v->writer->store, UINT64_MAX, err);
    if (rc) return rc;
    v->world = replay_finish(replay);
    v->index = bounds.last_index;
    v->chain = bounds.chain;
    world_begin_bulk(v->world);
    return verifier_compare(v, err);
}

static int verifier_records(struct archive_sink *sink, const struct record *records, size_t count,
                            struct error *err)
{
    struct verifier *v = container_of(sink, struct verifier, sink);
    int rc = verifier_load_state(v, err);
    for (const struct record *r = records; !rc && r < records + count; r++) {
        if (r->index != ++v->index)
            return error_set(err, E_CORRUPT, "its entries are out of order");
        if (!v->has_matched) v->chain = record_chain(&v->chain, r);
        if (r->type == RAFT_COMMAND) rc = world_fold(v->world, r->index, r->payload, err);
        if (!rc) rc = verifier_compare(v, err);
    }
    return rc;
}

int archive_verify(struct archive *a, struct archived_backup *b, const struct verify_options *o,
                   struct error *err)
{
    struct verifier v = {.sink = {verifier_frame, verifier_records}, .info = &b->manifest.info};
    buf_auto struct buf bundles = BUF_INIT;
    struct archive_progress progress;
    int rc = backup_writer_open(&v.writer, o->scratch, err);
    if (rc) return rc;
    rc = archive_read(a, b, ARCHIVE_NO_LIMIT, &v.sink, &progress, err);
    if (!rc) rc = verifier_load_state(&v, err);
    if (v.world) world_end_bulk(v.world);
    if (!rc && !v.has_matched) rc = error_set(err, E_CORRUPT, "its log is cut short");
    /* New keys are stored before the entries that need them, so they are read after those. */
    if (!rc) rc = key_bundles_get(a, b->name.text, &bundles, NULL, err);
    if (!rc) rc = o->check_keys(mp_read_buf(&bundles), v.world, err);
    if (v.world) world_free(v.world);
    backup_writer_abandon(v.writer);
    return rc;
}
