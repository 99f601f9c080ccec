#include "history/sites/site_rewind.h"

#include "base/files.h"
#include "base/trace.h"
#include "history/backup/single/backup_reader.h"
#include "history/backup/single/backup_writer.h"
#include "history/index/chunk_file.h"
#include "node/host/paths.h"

#include <inttypes.h>
#include <raft.h>

/* What the entries after the fork contain. */
struct lost_tail {
    uint64_t last_revision; /* It is 0 if there are no changes. */
    bool rewrites_history;
};

static bool tail_note_event(void *ctx, const struct txn *txn, uint64_t revision,
                            const struct event *e)
{
    struct lost_tail *tail = ctx;
    (void)txn;
    tail->last_revision = revision;
    tail->rewrites_history |= !event_changes_object(e->type);
    return false;
}

static int tail_read(struct store *s, uint64_t from, struct lost_tail *out, struct error *err)
{
    struct store_cursor *cursor;
    struct record r;
    int rc = store_cursor_open(s, from, &cursor, err);
    if (rc) return rc;
    while (!rc && !(rc = store_cursor_next(cursor, &r, err)))
        if (r.type == RAFT_COMMAND) rc = entry_find(r.payload, tail_note_event, NULL, out, err);
    store_cursor_close(cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

/* The backup ends with the last entry on the disk, because the committed index may lag behind what was acknowledged.
 * An earlier attempt may have completed it, or may have left a partial copy that the writer does not recognize. */
static int loss_save(struct store *s, const char *path, const struct site_file *f,
                     struct error *err)
{
    struct backup_info info = {.index = store_bounds(s).last_index, .last_master = f->view.last_id};
    struct backup_reader *reader = NULL;
    struct backup_writer *writer = NULL;
    buf_auto struct buf frame = BUF_INIT;
    mem_auto char *partial = mem_printf("%s.partial", path);
    if (files_exists(path)) return 0;
    if (files_exists(partial)) path_remove_tree(partial);
    memcpy(info.cluster, f->view.cluster, sizeof info.cluster);
    int rc = backup_reader_open(&reader, s, &info, f->rewind_to.revision, err);
    if (!rc) rc = backup_writer_open(&writer, path, err);
    while (!rc && !(rc = backup_reader_next(reader, &frame, err))) {
        rc = backup_writer_write(writer, frame.data, frame.len, err);
        buf_clear(&frame);
    }
    backup_reader_close(reader);
    if (rc == E_NOTFOUND && writer) return backup_writer_finish(writer, &info, err);
    backup_writer_abandon(writer);
    return rc;
}

static int loss_keep(struct store *s, const char *dir, struct site_file *f, uint64_t last_revision,
                     struct error *err)
{
    const struct log_bounds bounds = store_bounds(s);
    const struct site_loss loss = {.branch = site_view_branch(&f->view)->id,
                                   .generation = f->view.generation,
                                   .after_revision = f->rewind_to.revision,
                                   .last_revision = last_revision,
                                   .last_term = bounds.last_term,
                                   .last_index = bounds.last_index};
    mem_auto char *path = site_loss_path(dir, &loss);
    int rc = loss_save(s, path, f, err);
    if (rc)
        return error_wrap(err, rc, "the changes that the new leading site lacks cannot be saved");
    trace_warn("sites",
               "the changes after revision %" PRIu64 " are lost to the cluster, and were saved in "
               "%s: 'logship log --lost' lists them",
               loss.after_revision, path);
    f->loss = loss;
    return 0;
}

/* Decides how much of the log to keep, and saves the changes in the rest. If the log does not have the fork, it has
 * acknowledged nothing beyond it, but its uncommitted end may be one that the old quorum has overwritten. */
static int rewind_save(struct store *s, const char *dir, struct site_file *f, bool keeps_lost,
                       struct error *err)
{
    const struct log_bounds bounds = store_bounds(s);
    const struct site_fork fork = f->rewind_to;
    struct lost_tail tail = {0};
    uint64_t term = 0, keep = fork.index;
    int rc = fork.index ? store_term_at(s, fork.index, &term, err) : E_GONE;
    if (rc == E_NOTFOUND || (!rc && term != fork.term)) {
        uint64_t committed = store_committed_get(s);
        keep = committed < bounds.first_index ? bounds.first_index - 1 : committed;
        if (keep >= fork.index) keep = 0;
    } else if (!rc || rc == E_GONE) {
        if (rc) keep = 0;
        rc = tail_read(s, keep ? keep + 1 : bounds.first_index, &tail, err);
        if (!rc && keeps_lost && tail.last_revision > fork.revision)
            rc = loss_keep(s, dir, f, tail.last_revision, err);
        if (rc) return rc;
    } else {
        return rc;
    }
    /* A log that was truncated by --keep-past right at the fork needs its base keyframe, which may be a later one. */
    bool starts_over =
        tail.rewrites_history || (keep < bounds.last_index && keep < bounds.first_index);
    f->rewind_to.index = starts_over ? 0 : keep;
    f->has_copy = f->has_copy && f->rewind_to.index;
    f->rewind_step = SITE_REWIND_CUT;
    return site_file_save(dir, f, err);
}

/* The entries that are copied next may hold values that this master has erased before, so it forgets the erasures
 * that it can no longer vouch for. */
static int rewind_cut(struct store *s, const char *dir, struct site_file *f, struct error *err)
{
    struct lost_tail tail = {0};
    uint64_t keep = f->rewind_to.index;
    bool cuts_changes = !keep || tail_read(s, keep + 1, &tail, NULL) || tail.last_revision;
    int rc = 0;
    if (cuts_changes) index_files_discard(dir);
    if (!keep || tail.rewrites_history) rc = store_erased_set(s, 0, err);
    if (!rc) rc = store_rewind(s, keep, err);
    if (rc) return error_wrap(err, rc, "cannot roll the log back to entry %" PRIu64, keep);
    f->rewind_step = SITE_REWIND_NONE;
    f->rewind_to = (struct site_fork){0};
    return site_file_save(dir, f, err);
}

int site_rewind(struct store *s, const char *dir, struct site_file *f, bool keeps_lost,
                struct error *err)
{
    int rc = f->rewind_step == SITE_REWIND_SAVE ? rewind_save(s, dir, f, keeps_lost, err) : 0;
    return !rc && f->rewind_step == SITE_REWIND_CUT ? rewind_cut(s, dir, f, err) : rc;
}
