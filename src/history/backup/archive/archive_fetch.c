#include "history/backup/archive/archive_fetch.h"

#include "base/mem.h"
#include "history/backup/archive/key_bundle.h"
#include "history/backup/single/backup_folder.h"
#include "history/backup/single/backup_writer.h"
#include "history/backup/single/revision_bound.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>

#define FETCH_CHOOSE "'logship backup list' shows all backups, and --backup NAME selects one"

static bool fetch_is_readable(const struct archived_backup *b)
{
    return b->has_manifest && b->state != BACKUP_UNREADABLE;
}

static bool fetch_same_history(const struct archived_backup *a, const struct archived_backup *b)
{
    return a && b && fetch_is_readable(a) && b->has_manifest && a->state != BACKUP_DAMAGED &&
           a->manifest.schedule_id == b->manifest.schedule_id;
}

static bool fetch_starts_within(const struct archived_backup *b, struct archive_limit limit)
{
    int64_t time_ms = b->has_manifest ? b->manifest.info.time_ms : b->name.time_ms;
    return archive_limit_includes(limit, b->name.revision, time_ms);
}

static bool fetch_reaches_back(const struct archived_backup *b, struct archive_limit limit)
{
    return archive_limit_includes(limit, b->manifest.first_revision, b->manifest.first_ms);
}

/* Returns whether the backup is of a cluster that was restored before the limit, and so was the one that ran then. */
static bool fetch_was_restored_within(const struct archived_backup *b, struct archive_limit limit)
{
    int64_t ms = b && b->has_manifest && b->state != BACKUP_DAMAGED ? b->manifest.restored_ms : 0;
    return ms > 0 && archive_limit_includes(limit, (uint64_t)ms * REVISIONS_PER_MS, ms);
}

/* The last complete backup that starts within the limit, and its neighbors. Each may be NULL. */
struct fetch_candidates {
    struct archived_backup *before, *best, *after;
};

static int fetch_find_candidates(const struct inventory *c, struct archive_limit limit,
                                 struct fetch_candidates *out, struct error *err)
{
    const struct archived_backup *first = NULL;
    for (struct archived_backup *b = c->backups; b < c->backups + c->count; b++) {
        /* Skipping a backup whose manifest was lost would silently restore an older state. */
        if (b->state == BACKUP_INCOMPLETE &&
            !(b->has_orphaned_log && fetch_starts_within(b, limit)))
            continue;
        if (first && !backup_name_is_of(&b->name, first->name.cluster))
            return error_set(err, E_CONFLICT,
                             "there are backups of several clusters; " FETCH_CHOOSE);
        if (!first) first = b;
        if (fetch_starts_within(b, limit))
            *out = (struct fetch_candidates){.before = out->best, .best = b};
        else if (!out->after)
            out->after = b;
    }
    return first ? 0 : error_set(err, E_NOTFOUND, "there is no complete backup");
}

/* Returns the first later backup that is readable and whose history reaches the limit, or else `unreadable` itself. The
 * first one is the most likely to have the seal key of that time. */
static struct archived_backup *fetch_find_substitute(const struct inventory *c,
                                                     struct archived_backup *unreadable,
                                                     struct archive_limit limit,
                                                     struct backup_name *passed_over)
{
    for (struct archived_backup *b = unreadable + 1; b < c->backups + c->count; b++) {
        if (!fetch_is_readable(b) || b->state == BACKUP_DAMAGED || !fetch_reaches_back(b, limit))
            continue;
        /* Only a restore or a promotion makes revisions catch up with the clock, and both can abandon changes. */
        if (b->name.revision / REVISIONS_PER_MS >= (uint64_t)unreadable->name.time_ms)
            *passed_over = unreadable->name;
        return b;
    }
    return unreadable;
}

static int fetch_choose(struct archive *a, const struct inventory *c, struct archive_limit limit,
                        struct archived_backup **out, struct backup_name *passed_over,
                        struct error *err)
{
    struct fetch_candidates found = {0};
    int rc = fetch_find_candidates(c, limit, &found, err);
    *out = found.best ? found.best : found.after;
    if (!rc && *out && !fetch_is_readable(*out))
        *out = fetch_find_substitute(c, *out, limit, passed_over);
    if (rc || !found.best || !fetch_is_readable(found.best)) return rc;
    rc = inventory_load_log(a, found.best, NULL, err);
    if (rc || !archive_limit_includes(limit, found.best->end.revision, found.best->end.time_ms))
        return rc;
    /* The log ends before the limit. The history in the next backup fills the gap, and while a backup was being taken,
     * the log was still copied into the previous one. */
    if ((fetch_same_history(found.after, found.best) ||
         fetch_was_restored_within(found.after, limit)) &&
        fetch_reaches_back(found.after, limit)) {
        *out = found.after;
    } else if (fetch_same_history(found.before, found.best)) {
        rc = inventory_load_log(a, found.before, NULL, err);
        if (found.before->end.revision > found.best->end.revision) *out = found.before;
    }
    /* Once a backup has a log, that of the previous one has ended. */
    if (found.before && *out == found.best &&
        found.best->end.index == found.best->manifest.info.index &&
        (rc || !fetch_is_readable(found.before)))
        *passed_over = found.before->name;
    return rc == E_UNREADABLE ? 0 : rc;
}

struct fetch_sink {
    struct archive_sink sink;
    struct backup_writer *writer;
};

static int fetch_frame(struct archive_sink *sink, struct str frame, struct error *err)
{
    struct backup_writer *w = container_of(sink, struct fetch_sink, sink)->writer;
    return backup_writer_write(w, frame.p, frame.n, err);
}

static int fetch_records(struct archive_sink *sink, const struct record *records, size_t count,
                         struct error *err)
{
    struct backup_writer *w = container_of(sink, struct fetch_sink, sink)->writer;
    return backup_writer_add_records(w, records, count, err);
}

static int fetch_explain_damage(int rc, const struct archive_progress *progress, struct error *err)
{
    const struct error cause = *err;
    char time[TIME_TEXT];
    if (!progress->in_log) return error_set(err, rc, "%.200s; " FETCH_CHOOSE, cause.text);
    time_format_s(progress->end.time_ms / 1000, time);
    return error_set(err, rc,
                     "%.200s; the changes up to %s are intact, and --at %" PRIu64 " restores them",
                     cause.text, time, progress->end.revision);
}

static int fetch_write(struct archive *a, struct archived_backup *b, const struct fetch_options *o,
                       uint64_t last_master, struct fetch_result *out, struct error *err)
{
    struct fetch_sink sink = {.sink = {fetch_frame, fetch_records}};
    struct archive_progress progress = {0};
    int rc = backup_writer_open(&sink.writer, o->to, err);
    if (rc) return rc;
    backup_writer_set_scratch(sink.writer, o->scratch);
    if (o->verifies) backup_writer_expect(sink.writer, &b->manifest.info);
    rc = archive_read(a, b, o->limit, &sink.sink, &progress, err);
    if ((rc == E_CORRUPT || rc == E_UNREADABLE) && !o->verifies)
        rc = fetch_explain_damage(rc, &progress, err);
    if (!rc && !progress.end.revision)
        rc = error_set(err, E_GONE, "the cluster did not exist yet at --at");
    if (!rc) rc = backup_writer_end_here(sink.writer, last_master, err);
    if (rc) {
        backup_writer_abandon(sink.writer);
        return rc;
    }
    out->reached_limit = progress.reached_limit;
    return backup_writer_finish(sink.writer, &out->info, err);
}

int archive_fetch_to_verify(struct archive *a, struct archived_backup *b, const char *to,
                            const struct scratch_dir *scratch, struct error *err)
{
    const struct fetch_options options = {
        .to = to, .limit = ARCHIVE_NO_LIMIT, .scratch = scratch, .verifies = true};
    return fetch_write(a, b, &options, 0, &(struct fetch_result){0}, err);
}

/* Returns the last readable backup of b's cluster before `end`, or NULL. */
static const struct archived_backup *fetch_last_before(const struct inventory *c,
                                                       const struct archived_backup *b,
                                                       const struct archived_backup *end)
{
    for (size_t i = (size_t)(end - c->backups); i--;)
        if (c->backups[i].has_manifest && backup_name_is_of(&c->backups[i].name, b->name.cluster))
            return &c->backups[i];
    return NULL;
}

/* Adds the backup's key bundles to `all`, as far as they are readable. */
static int fetch_add_keys(struct archive *a, const struct archived_backup *b,
                          struct record_list *all, struct fetch_result *out, struct error *err)
{
    buf_auto struct buf bundles = BUF_INIT;
    int rc = b->has_manifest
                 ? key_bundles_get(a, b->name.text, &bundles, &out->damaged_bundles, err)
                 : E_DENIED;
    if (rc) return rc == E_DENIED || rc == E_NOTFOUND || rc == E_UNREADABLE ? 0 : rc;
    mp_each(it, mp_read_buf(&bundles)) record_list_add(all, FIELD_VALUE(NULL, it.value));
    return 0;
}

static int fetch_keys(struct archive *a, const struct inventory *c, const struct archived_backup *b,
                      struct fetch_result *out, struct error *err)
{
    record_list_auto struct record_list all = {0};
    int rc = 0;
    for (size_t i = c->count; !rc && i-- > (size_t)(b - c->backups);) {
        const struct archived_backup *source = &c->backups[i];
        if ((all.count && source != b) || !backup_name_is_of(&source->name, b->name.cluster) ||
            (source->state == BACKUP_INCOMPLETE && !source->has_orphaned_log))
            continue;
        rc = fetch_add_keys(a, source, &all, out, err);
        if (!all.count && !out->has_newer_keys.text[0]) out->has_newer_keys = source->name;
    }
    /* A state from before the chosen backup was taken may need a seal key that only the previous backup still has. */
    const struct archived_backup *previous = fetch_last_before(c, b, b);
    if (!rc && previous && out->info.revision < b->name.revision)
        rc = fetch_add_keys(a, previous, &all, out, err);
    if (rc) return rc;
    record_write(&out->bundles, FIELD_LIST(NULL, &all));
    return all.count ? 0
                     : error_set(err, E_CORRUPT,
                                 "the cluster's keys are missing or unreadable; " FETCH_CHOOSE);
}

static int fetch_backup(struct archive *a, const struct inventory *c, struct archived_backup *b,
                        const struct fetch_options *o, struct fetch_result *out, struct error *err)
{
    if (b->state == BACKUP_INCOMPLETE)
        return error_set(err, E_CORRUPT, "its manifest is missing; " FETCH_CHOOSE);
    if (!b->has_manifest)
        return error_set(err, E_DENIED, "%.200s; " FETCH_CHOOSE, b->verification.problem);
    if (!fetch_reaches_back(b, o->limit))
        return error_set(err, E_GONE, "its history begins later than --at; " FETCH_CHOOSE);
    const struct archived_backup *newest = fetch_last_before(c, b, c->backups + c->count);
    out->backup = b->name;
    int rc = fetch_write(a, b, o, newest ? newest->manifest.info.last_master : 0, out, err);
    if (rc) return rc;
    rc = fetch_keys(a, c, b, out, err);
    if (rc) (void)folder_discard(o->to, NULL);
    return rc;
}

static int fetch_attempt(struct archive *a, const struct fetch_options *o, struct fetch_result *out,
                         struct error *err)
{
    inventory_auto struct inventory c = {0};
    struct archived_backup *b = NULL;
    *out = (struct fetch_result){0};
    int rc = inventory_load(&c, a, NULL, err);
    if (!rc && !o->backup) rc = fetch_choose(a, &c, o->limit, &b, &out->passed_over, err);
    if (!rc && !b && !(b = inventory_find(&c, o->backup)))
        rc = error_set(err, E_NOTFOUND, "there is no backup %.100s; " FETCH_CHOOSE, o->backup);
    if (rc) return error_wrap(err, rc, "%s", location_url(a->location));
    rc = fetch_backup(a, &c, b, o, out, err);
    return rc ? error_wrap(err, rc, "backup %s", b->name.text) : 0;
}

/* While the cluster is running, the chosen backup can expire during the download, which then fails or lacks the log. A
 * deletion begins with the manifest, so a backup that still has one afterwards was read whole. */
int archive_fetch(struct archive *a, const struct fetch_options *o, struct fetch_result *out,
                  struct error *err)
{
    enum { ATTEMPTS = 3 };
    for (unsigned attempt = 0; attempt < ATTEMPTS; attempt++) {
        int rc = fetch_attempt(a, o, out, err);
        if ((rc && rc != E_CORRUPT) || !out->backup.text[0] ||
            !archive_lacks_manifest(a, out->backup.text))
            return rc;
        buf_free(&out->bundles);
        if (!rc && (rc = folder_discard(o->to, err))) return rc;
    }
    return error_set(err, E_BUSY,
                     "%d backups in a row expired while they were downloaded; keep them longer "
                     "with 'logship backup schedule --keep'",
                     ATTEMPTS);
}
