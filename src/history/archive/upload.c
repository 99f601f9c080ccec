#include "history/archive/upload.h"

#include "base/mem.h"
#include "history/archive/archive_read.h"
#include "history/archive/key_bundle.h"
#include "history/backup/backup_reader.h"
#include "proto/record/record.h"
#include "raft/wire/wire.h"
#include "store/keyframe/keyframe.h"

#include <inttypes.h>

enum { UPLOAD_FILE_BYTES = 8 << 20 };

static int upload_part(struct archive *a, const struct upload_options *o, struct archived_backup *b,
                       struct buf *part, struct error *err)
{
    mem_auto char *file = mem_printf(ARCHIVE_PART, b->manifest.parts++);
    int rc;
    for (unsigned failures = 1;; failures++) {
        rc = archive_put(a, b->name.text, file, buf_str(part), err);
        if (rc != E_IO || !o->retry || !o->retry(o->ctx, failures, err)) break;
    }
    b->manifest.bytes += part->len;
    buf_clear(part);
    return rc;
}

static int upload_parts(struct archive *a, const struct upload_options *o,
                        struct backup_reader *reader, struct archived_backup *b, struct error *err)
{
    buf_auto struct buf part = BUF_INIT;
    for (;;) {
        int rc = backup_reader_next(reader, &part, err);
        if (rc == E_NOTFOUND) return part.len ? upload_part(a, o, b, &part, err) : 0;
        if (!rc && part.len >= UPLOAD_FILE_BYTES) rc = upload_part(a, o, b, &part, err);
        if (rc) return rc;
    }
}

int upload_backup(struct archive *a, const struct upload_options *o, struct error *err)
{
    struct backup_reader *reader;
    int rc = backup_reader_open(&reader, o->store, &o->info, o->since, err);
    if (rc) return rc;
    const struct keyframe_meta *start = backup_reader_start(reader);
    struct archived_backup b = {.name =
                                    backup_name_make(o->now_ms, o->info.cluster, o->info.revision),
                                .manifest = {.info = *backup_reader_info(reader),
                                             .schedule_id = o->schedule_id,
                                             .restored_ms = o->restored_ms,
                                             .first_revision = start ? start->revision : 0,
                                             .first_ms = start ? start->time_ms : 0}};
    rc = upload_parts(a, o, reader, &b, err);
    backup_reader_close(reader);
    if (!rc) rc = key_bundle_put(a, b.name.text, o->info.index, o->key_bundle, err);
    return rc ? rc : inventory_put_manifest(a, &b, err);
}

int upload_log_resume(struct archive *a, struct store *s, struct archived_backup *b,
                      struct log_copy *out, struct error *err)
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
        rc = error_set(err, E_GONE, "the backup is of another history than this master's");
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
