#include "history/backup/archive/upload.h"

#include "base/mem.h"
#include "history/backup/archive/archive_read.h"
#include "history/backup/archive/authorship.h"
#include "history/backup/archive/key_bundle.h"
#include "history/backup/archive/shared_parts.h"
#include "history/backup/single/backup_reader.h"
#include "proto/record/record.h"
#include "raft/wire/wire.h"
#include "store/keyframe/keyframe.h"
#include "store/repair.h"

#include <inttypes.h>

enum {
    UPLOAD_FILE_BYTES = 8 << 20,
    /* A shorter log is not worth sharing, and stays in the backup's own parts. */
    UPLOAD_SHARED_LOG_BYTES = 1 << 20,
    /* A smaller last part is replaced by the next backup, so that frequent backups do not leave many tiny files. */
    UPLOAD_OPEN_PART_BYTES = 128 << 10,
};

struct upload {
    struct archive *archive;
    const struct upload_options *options;
    struct archived_backup *backup;
    struct known_parts known;
    struct shared_parts shared;
    unsigned failures;
};

static bool upload_should_retry(struct upload *u, int rc, const struct error *err)
{
    const struct upload_options *o = u->options;
    u->failures = rc ? u->failures + 1 : 0;
    return rc == E_IO && o->retry && o->retry(o->ctx, u->failures, err);
}

static int upload_own_part(struct upload *u, struct buf *part, struct error *err)
{
    struct archived_backup *b = u->backup;
    mem_auto char *file = mem_printf(ARCHIVE_PART, b->manifest.parts++);
    int rc;
    do {
        rc = archive_put(u->archive, b->name.text, file, buf_str(part), err);
    } while (upload_should_retry(u, rc, err));
    b->manifest.bytes += part->len;
    buf_clear(part);
    return rc;
}

static int upload_own_parts(struct upload *u, struct backup_reader *reader, bool shares_log,
                            struct error *err)
{
    buf_auto struct buf part = BUF_INIT;
    while (!shares_log || !backup_reader_next_index(reader)) {
        int rc = backup_reader_next(reader, &part, err);
        if (rc == E_NOTFOUND) break;
        if (!rc && part.len >= UPLOAD_FILE_BYTES) rc = upload_own_part(u, &part, err);
        if (rc) return rc;
    }
    return part.len ? upload_own_part(u, &part, err) : 0;
}

/* The backups are listed only now that this one is visible, as shared_sweep.h requires. */
static int upload_find_known(struct upload *u, struct error *err)
{
    inventory_auto struct inventory c = {0};
    int rc = inventory_load(&c, u->archive, u->options->info.cluster, err);
    while (c.count && backup_name_compare(&c.backups[c.count - 1].name, &u->backup->name) >= 0)
        c.count--;
    return rc ? rc : known_parts_load(&u->known, u->archive, &c, err);
}

static int upload_read_back(struct upload *u, const struct shared_part *part, struct str content,
                            struct error *err)
{
    buf_auto struct buf stored = BUF_INIT;
    int rc = archive_get(u->archive, SHARED_FOLDER, part->file, &stored, err);
    if (rc || str_eq(buf_str(&stored), content)) return rc;
    return error_set(err, E_CORRUPT, "%s had different content when it was read back", part->file);
}

/* A damaged or missing part is stored under its old name, which repairs the earlier backups too. */
static int upload_shared_part(struct upload *u, struct shared_part *part, struct str content,
                              struct error *err)
{
    int rc;
    if (known_parts_trust(&u->known, part)) return archive_check_canceled(u->archive, err);
    part->read_ms = u->options->now_ms;
    part->stamp = 0;
    if (part->listed_stamp && !upload_read_back(u, part, content, err)) return 0;
    do {
        rc = archive_put(u->archive, SHARED_FOLDER, part->file, content, err);
        if (!rc) rc = upload_read_back(u, part, content, err);
    } while (upload_should_retry(u, rc, err));
    return rc;
}

/* A part ends where the known one does, so that an erasure or a truncation changes only the parts that it touches. */
static int upload_cut_part(struct upload *u, uint64_t first, struct shared_part *out,
                           struct buf *content, struct error *err)
{
    const struct shared_part *known = shared_parts_find(&u->known.parts, first);
    const uint64_t end = u->options->info.index;
    *out = (struct shared_part){.first = first, .last = end};
    if (known && !known->is_open) out->last = known->first > first ? known->first - 1 : known->last;
    if (out->last > end) out->last = end;
    int rc = shared_part_encode(u->options->store, first, &out->last, content, err);
    if (rc) return rc;
    out->content = shared_part_digest(u->archive, buf_str(content));
    out->is_open = out->last == end && content->len < UPLOAD_OPEN_PART_BYTES;
    shared_name_format(&u->backup->name, first, out->file);
    if (known && digest_equal(&known->content, &out->content)) *out = *known;
    return 0;
}

static int upload_shared_parts(struct upload *u, uint64_t first, struct error *err)
{
    buf_auto struct buf content = BUF_INIT;
    int rc;
    do {
        rc = upload_find_known(u, err);
    } while (upload_should_retry(u, rc, err));
    while (!rc && first <= u->options->info.index) {
        struct shared_part part;
        rc = upload_cut_part(u, first, &part, &content, err);
        if (!rc) rc = upload_shared_part(u, &part, buf_str(&content), err);
        shared_parts_add(&u->shared, &part);
        u->backup->manifest.bytes += content.len;
        first = part.last + 1;
    }
    return rc;
}

static bool upload_shares_log(const struct upload_options *o, uint64_t first)
{
    buf_auto struct buf content = BUF_INIT;
    struct error ignored; /* The upload meets the same error again. */
    uint64_t last = o->info.index;
    return !o->since && first <= last &&
           !shared_part_encode(o->store, first, &last, &content, &ignored) &&
           content.len >= UPLOAD_SHARED_LOG_BYTES;
}

static int upload_finish(struct upload *u, struct error *err)
{
    const struct upload_options *o = u->options;
    int rc = shared_parts_look(u->archive, &u->shared, err);
    for (size_t i = 0; !rc && i < u->shared.count; i++)
        if (!u->shared.items[i].stamp) u->shared.items[i].stamp = u->shared.items[i].listed_stamp;
    if (!rc) rc = shared_parts_put(u->archive, u->backup, &u->shared, err);
    if (!rc)
        rc = key_bundle_put(u->archive, u->backup->name.text, o->info.index, o->key_bundle, err);
    return rc ? rc : inventory_put_manifest(u->archive, u->backup, err);
}

static int upload_files(struct upload *u, struct backup_reader *reader, struct error *err)
{
    const struct upload_options *o = u->options;
    const struct keyframe_meta *start = backup_reader_start(reader);
    const uint64_t first = start ? start->index + 1 : 1;
    const bool shares_log = upload_shares_log(o, first);
    int rc = 0;
    if (o->site_view.n)
        rc = archive_put(u->archive, u->backup->name.text, AUTHORSHIP_FILE, o->site_view, err);
    if (!rc) rc = upload_own_parts(u, reader, shares_log, err);
    /* A rule that deletes files by age would delete old shared parts, and so break even the newest backup. */
    if (!rc && shares_log)
        rc = location_last_file_expires(u->archive->location)
                 ? upload_own_parts(u, reader, false, err)
                 : upload_shared_parts(u, first, err);
    if (rc) return rc;
    do {
        rc = upload_finish(u, err);
    } while (upload_should_retry(u, rc, err));
    return rc;
}

int upload_backup(struct archive *a, const struct upload_options *o, struct error *err)
{
    struct backup_reader *reader;
    int rc = backup_reader_open_with_holes(&reader, o->store, &o->info, o->since, err);
    if (rc) return rc;
    const struct keyframe_meta *start = backup_reader_start(reader);
    struct archived_backup b = {.name =
                                    backup_name_make(o->now_ms, o->info.cluster, o->info.revision),
                                .manifest = {.info = *backup_reader_info(reader),
                                             .schedule_id = o->schedule_id,
                                             .restored_ms = o->restored_ms,
                                             .first_revision = start ? start->revision : 0,
                                             .first_ms = start ? start->time_ms : 0}};
    struct upload u = {.archive = a,
                       .options = o,
                       .backup = &b,
                       .known = {.now_ms = o->now_ms, .since_ms = o->checked_since_ms}};
    rc = upload_files(&u, reader, err);
    backup_reader_close(reader);
    shared_parts_free(&u.known.parts);
    shared_parts_free(&u.shared);
    return rc;
}

int upload_log_resume(struct archive *a, struct store *s, struct archived_backup *b,
                      uint64_t erasure, struct log_copy *out, struct error *err)
{
    struct log_files files = {0};
    struct digest copied = b->manifest.info.chain, own;
    struct log_file last = {0};
    int rc = inventory_load_log(a, b, &files, err);
    if (!rc && files.count) {
        rc = log_file_get(a, b->name.text, &files.spans[files.count - 1], &last, err);
        if (rc && rc != E_IO && rc != E_CLOSED) rc = E_GONE;
        copied = last.chain;
    }
    buf_free(&last.content);
    mem_free(files.spans);
    if (!rc) rc = store_chain_at(s, b->end.index, &own, err);
    if (rc == E_NOTFOUND) return error_wrap(err, E_BUSY, "the backup is ahead of this master");
    if (!rc && !digest_equal(&own, &copied))
        rc = error_set(err, E_GONE, "the backup's log has diverged from this master's log");
    /* An original delta could never be folded after the erased form of its base. */
    if (!rc && b->end.revision < erasure && store_erased_get(s) < erasure)
        rc = error_set(err, E_GONE, "it may lack values that this master has yet to erase");
    if (!rc) *out = (struct log_copy){b->name, b->end};
    return rc;
}

static int upload_log_file(struct archive *a, struct store *s, struct store_cursor *cursor,
                           struct log_copy *copy, uint64_t through, struct error *err)
{
    struct log_span span = {copy->end.index + 1, copy->end};
    record_list_auto struct record_list records = {0};
    buf_auto struct buf content = BUF_INIT;
    char name[ARCHIVE_NAME_TEXT];
    struct digest chain;

    int rc = 0;
    while (!rc && span.end.index < through && records.items.len < UPLOAD_FILE_BYTES) {
        struct record record;
        if (!(rc = store_cursor_next(cursor, &record, err)))
            wire_put_record(&records.items, &record);
        if (!rc) rc = log_point_advance(&span.end, &record, err);
        /* A copy of the log cannot have a hole, so only a new backup can continue after one. */
        if (rc == E_CORRUPT && store_cursor_loss(cursor).last) rc = E_GONE;
    }
    if (!rc) rc = store_chain_at(s, span.end.index, &chain, err);
    if (rc) return rc;
    records.count = (uint32_t)(span.end.index - copy->end.index);
    record_write(&content, FIELD_ARRAY(NULL, FIELD_BYTES(NULL, &chain, sizeof chain),
                                       FIELD_LIST(NULL, &records)));
    log_span_format(&span, name);
    mem_auto char *file = mem_printf("log/%s", name);
    rc = archive_put(a, copy->backup.text, file, buf_str(&content), err);
    if (!rc) copy->end = span.end;
    return rc;
}

int upload_log(struct archive *a, struct store *s, struct log_copy *copy, uint64_t through,
               struct error *err)
{
    struct store_cursor *cursor;
    if (copy->end.index >= through) return 0;
    int rc = store_cursor_open(s, copy->end.index + 1, &cursor, err);
    if (rc) return rc;
    while (!rc && copy->end.index < through) rc = upload_log_file(a, s, cursor, copy, through, err);
    store_cursor_close(cursor);
    return rc;
}
