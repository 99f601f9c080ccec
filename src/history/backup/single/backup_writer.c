#include "history/backup/single/backup_internal.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "history/backup/single/backup_folder.h"
#include "history/backup/single/backup_reader.h"
#include "history/backup/single/scratch_dir.h"
#include "raft/wire/compressed_frame.h"
#include "store/compression/compressor.h"

#include <endian.h>
#include <inttypes.h>
#include <raft.h>
#include <stdio.h>

int backup_writer_open(struct backup_writer **out, const char *path, struct error *err)
{
    struct backup_writer *w = mem_new(struct backup_writer);
    w->path = mem_strdup(path);
    for (size_t n = strlen(w->path); n > 1 && w->path[n - 1] == '/';) w->path[--n] = '\0';
    w->partial = mem_printf("%s.partial", w->path);
    int rc = folder_check_free(w->path, err);
    if (!rc) rc = folder_discard(w->partial, err);
    if (rc)
        backup_writer_free(w);
    else
        *out = w;
    return rc;
}

void backup_writer_set_scratch(struct backup_writer *w, const struct scratch_dir *d)
{
    w->scratch = d;
}

void backup_writer_expect(struct backup_writer *w, const struct backup_info *info)
{
    w->expected = info;
}

/* Handles the first frame, which describes the backup. */
static int writer_begin(struct backup_writer *w, struct str frame, struct error *err)
{
    int rc = backup_info_read(frame, &w->info, err);
    struct store_options options = {.dir = w->partial, .create = true, .no_sync = true};
    if (!rc) rc = store_open(&w->store, &options, err);
    if (rc) return rc;
    if (w->scratch) store_set_scratch(w->store);
    w->begun = true;
    struct store_identity identity = {.server_id = BACKUP_SERVER};
    memcpy(identity.cluster, w->info.cluster, sizeof identity.cluster);
    rc = store_identity_set(w->store, &identity, err);
    return rc ? rc : store_hard_state_set(w->store, w->info.term, 0, err);
}

/* Handles a member list, which records that masters were added or removed. Masters that are restored from this copy
 * start with fixed member slots again, one for each voter. */
static int writer_list(struct backup_writer *w, const struct member_list *l, uint64_t index,
                       struct error *err)
{
    struct raft_configuration conf;
    size_t n;
    raft_configuration_init(&conf);
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        const struct member_seat *m = &l->slots[i];
        if (m->role != MEMBER_VOTER) continue;
        w->members[conf.n] = m->id;
        if (raft_configuration_add(&conf, conf.n + 1, m->address, RAFT_VOTER)) break;
    }
    w->masters = conf.n;
    void *bytes = configuration_write(&conf, &n);
    raft_configuration_close(&conf);
    buf_clear(&w->configuration);
    buf_append(&w->configuration, bytes, n);
    raft_free(bytes);
    w->configuration_index = index;
    if (l->last_id > w->info.last_master) w->info.last_master = l->last_id;
    return w->masters ? 0 : error_set(err, E_CORRUPT, "the log contains an empty list of masters");
}

int backup_writer_keep_one_master(struct backup_writer *w, struct error *err)
{
    struct member_list l = {
        .slots[0] = {.id = w->members[0], .role = MEMBER_VOTER, .address = "restored"}};
    for (unsigned i = 0; i < w->masters; i++)
        if (w->members[i] > l.last_id) l.last_id = w->members[i];
    return writer_list(w, &l, w->configuration_index, err);
}

/* Records an encoded Raft configuration and its masters in the writer. If the configuration carries a member list, the
 * masters come from that list. Otherwise, member slots whose master is not known yet get the initial IDs 1, 2, 3 and so
 * on. */
static int writer_configuration(struct backup_writer *w, struct str bytes, uint64_t index,
                                struct error *err)
{
    struct raft_configuration conf;
    struct member_list list;
    int rc = configuration_read(bytes, &conf, err);
    if (rc) return rc;
    if (!configuration_read_list(bytes, &list)) {
        raft_configuration_close(&conf);
        return writer_list(w, &list, index, err);
    }
    w->masters = conf.n < STORE_PEERS_MAX ? conf.n : STORE_PEERS_MAX;
    raft_configuration_close(&conf);
    for (unsigned i = 0; i < w->masters; i++)
        if (!w->members[i]) w->members[i] = i + 1;
    buf_clear(&w->configuration);
    buf_append(&w->configuration, bytes.p, bytes.n);
    w->configuration_index = index;
    return 0;
}

static int writer_note_keyframe(struct backup_writer *w, uint64_t revision, struct error *err)
{
    struct keyframe *k;
    int rc = keyframe_open(w->store, revision, &k, err);
    if (rc) return rc;
    rc = writer_configuration(w, keyframe_meta(k)->configuration,
                              keyframe_meta(k)->configuration_index, err);
    keyframe_close(k);
    return rc;
}

/* A lost entry may have changed the masters, and the next keyframe lists them. */
static int writer_note_hole(struct backup_writer *w, uint64_t last, struct error *err)
{
    struct keyframe *k;
    int rc = keyframe_find_from(w->store, last, &k, err);
    if (rc) return rc;
    const uint64_t revision = keyframe_meta(k)->revision;
    keyframe_close(k);
    return writer_note_keyframe(w, revision, err);
}

/* Finishes the received keyframe. Unless it follows a hole, the log is reset so that it continues after that state. */
static int writer_keyframe_done(struct backup_writer *w, struct error *err)
{
    struct keyframe_meta meta;
    int rc = keyframe_receive_finish(w->keyframe, &meta, err);
    w->keyframe = NULL;
    if (!rc && meta.index > w->info.index)
        rc = error_set(err, E_CORRUPT, "the state is newer than the backup");
    if (!rc && w->hole_count) backup_writer_note_later_keyframe(w, &meta);
    if (rc || w->hole_count) return rc;
    rc = writer_note_keyframe(w, meta.revision, err);
    return rc ? rc : store_reset(w->store, meta.index, meta.term, &meta.chain, err);
}

static int writer_chunk(struct backup_writer *w, const struct wire *f, struct error *err)
{
    int rc = 0;
    if (!w->keyframe_size) {
        w->keyframe_size = f->chunk.stream;
        rc = keyframe_receive(w->store, w->keyframe_size, &w->keyframe, err);
    }
    if (!rc && (!w->keyframe || f->chunk.offset != w->keyframe_bytes))
        rc = error_set(err, E_CORRUPT, "the received chunks of the snapshot are inconsistent");
    if (!rc)
        rc = keyframe_receive_write(w->keyframe, f->chunk.offset, f->chunk.bytes.p,
                                    f->chunk.bytes.n, err);
    w->keyframe_bytes += f->chunk.bytes.n;
    return rc || w->keyframe_bytes < w->keyframe_size ? rc : writer_keyframe_done(w, err);
}

static int writer_note(struct backup_writer *w, const struct record *r, struct error *err)
{
    uint64_t member;
    struct member_list list;
    if (r->type == RECORD_MEMBERS) {
        int rc = member_list_read(r->payload, &list, err);
        return rc ? rc : writer_list(w, &list, r->index, err);
    }
    if (r->type == RAFT_CHANGE) return writer_configuration(w, r->payload, r->index, err);
    if (r->type != RECORD_REPLACEMENT || !w->masters) return 0;
    memcpy(&member, r->payload.p, sizeof member);
    member = le64toh(member);
    if (!member) return 0;
    w->members[(member - 1) % w->masters] = member;
    if (member > w->info.last_master) w->info.last_master = member;
    return 0;
}

/* The caller has checked that the log continues with these records. */
static int writer_append(struct backup_writer *w, const struct record *records, size_t count,
                         struct error *err)
{
    const bool follows_hole = count && records->index > store_bounds(w->store).last_index + 1;
    int rc = follows_hole ? writer_note_hole(w, records->index - 1, err) : 0;
    for (size_t i = 0; !rc && i < count; i++) rc = writer_note(w, &records[i], err);
    if (!rc)
        rc = follows_hole ? backup_writer_pass_hole(w, records, count, err)
                          : store_append(w->store, records, count, err);
    if (!rc) store_compress_filled(w->store);
    return rc;
}

static int writer_records(struct backup_writer *w, const struct wire *f, struct error *err)
{
    const uint64_t next = f->log.after + 1;
    if (w->keyframe || !backup_writer_continues_at(w, next) ||
        f->log.count > w->info.index + 1 - next)
        return error_set(err, E_CORRUPT, "the entries after %" PRIu64 " came out of order",
                         store_bounds(w->store).last_index);
    mem_auto struct record *records = mem_alloc((f->log.count + 1) * sizeof *records);
    struct mp_iter it = mp_items(f->log.records);
    size_t n = 0;
    for (; n < f->log.count && wire_record_next(&it, &records[n]); n++) records[n].index = next + n;
    uint64_t last = next + n - 1;
    progress_line_count(last < w->info.index ? "log entry" : NULL, last, w->info.index);
    return writer_append(w, records, n, err);
}

/* Masters on the same disk stop creating objects when space is low, so the backup fails before that happens. */
static int writer_check_space(struct backup_writer *w, uint64_t bytes, struct error *err)
{
    if (w->scratch) return scratch_dir_check_space(w->scratch, bytes, err);
    if (!store_usage(w->store).low) return 0;
    return error_set(err, E_FULL,
                     "%s: no space left, apart from the reserve that masters need on this disk",
                     w->path);
}

static int writer_frame(struct backup_writer *w, struct str frame, struct error *err)
{
    struct wire f;
    if (!w->begun) return writer_begin(w, frame, err);
    buf_auto struct buf expanded = BUF_INIT;
    int rc = frame_read(frame, &expanded, &f, err);
    if (!rc) rc = writer_check_space(w, expanded.len ? expanded.len : frame.n, err);
    if (rc) return rc;
    if (f.type == WIRE_CHUNK) return writer_chunk(w, &f, err);
    if (f.type == WIRE_FETCH) return backup_writer_announce_hole(w, &f, err);
    if (f.type == WIRE_RECORDS) return writer_records(w, &f, err);
    return error_set(err, E_INVALID, "this is not a backup");
}

int backup_writer_write(struct backup_writer *w, const void *bytes, size_t n, struct error *err)
{
    uint32_t length;
    size_t at = 0;
    int rc = 0;
    buf_append(&w->input, bytes, n);
    while (!rc && w->input.len - at >= sizeof length) {
        memcpy(&length, w->input.data + at, sizeof length);
        length = le32toh(length);
        if (length > BACKUP_FRAME_MAX) return error_set(err, E_INVALID, "this is not a backup");
        if (w->input.len - at - sizeof length < length) break;
        rc = writer_frame(w, (struct str){w->input.data + at + sizeof length, length}, err);
        at += sizeof length + length;
    }
    buf_consume(&w->input, at);
    return rc;
}

int backup_writer_add_records(struct backup_writer *w, const struct record *records, size_t count,
                              struct error *err)
{
    if (!w->begun || w->keyframe || !backup_writer_continues_at(w, records->index))
        return error_set(err, E_CORRUPT, "entry %" PRIu64 " came out of order", records->index);
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++) bytes += sizeof *records + records[i].payload.n;
    int rc = writer_check_space(w, bytes, err);
    if (!rc) rc = writer_append(w, records, count, err);
    w->log_bytes += bytes;
    uint64_t limit = w->scratch ? w->scratch->log_max_bytes : 0;
    if (rc || !limit || w->log_bytes <= limit || records[count - 1].type != RAFT_COMMAND) return rc;
    return backup_writer_drop_history(w, err);
}

int backup_writer_end_here(struct backup_writer *w, uint64_t last_master, struct error *err)
{
    if (!w->begun) return error_set(err, E_CORRUPT, "the backup was cut short");
    const struct log_bounds bounds = store_bounds(w->store);
    if (last_master > w->info.last_master) w->info.last_master = last_master;
    int rc = backup_writer_forget_later_holes(w, err);
    if (rc || bounds.last_index == w->info.index) return rc;
    bool has_new_term = bounds.last_term > w->info.term;
    w->info.index = bounds.last_index;
    w->info.term = bounds.last_term;
    w->info.chain = bounds.chain;
    w->info.state = (struct digest){0};
    return has_new_term ? store_hard_state_set(w->store, w->info.term, 0, err) : 0;
}

/* Finds the masters in the stored log. *base receives the revision of the keyframe before the log, if there is one. */
static int writer_note_store(struct backup_writer *w, uint64_t *base, struct error *err)
{
    const struct log_bounds bounds = store_bounds(w->store);
    mem_auto char *dir = mem_printf("%s/keyframes", w->partial);
    mem_auto uint64_t *revisions = NULL;
    struct store_cursor *cursor;
    struct record record;
    size_t count = 0;
    int rc = bounds.first_index > 1 ? files_numbers(dir, ".mdb", &revisions, &count, err) : 0;
    if (count) *base = revisions[0];
    if (count) rc = writer_note_keyframe(w, *base, err);
    if (rc || bounds.last_index < bounds.first_index) return rc;
    if ((rc = store_cursor_open(w->store, bounds.first_index, &cursor, err))) return rc;
    store_cursor_pass_losses(cursor);
    for (uint64_t next = bounds.first_index; !rc && !(rc = store_cursor_next(cursor, &record, err));
         next = record.index + 1) {
        if (record.index > next) rc = writer_note_hole(w, record.index - 1, err);
        if (!rc) rc = writer_note(w, &record, err);
    }
    store_cursor_close(cursor);
    return rc == E_NOTFOUND ? 0 : rc;
}

int backup_writer_take_over(struct backup_writer *w, const char *dir, struct error *err)
{
    mem_auto char *description = mem_printf("%s/%s", w->partial, BACKUP_FILE);
    const struct store_options options = {.dir = w->partial, .no_sync = true};
    uint64_t base = 0;
    int rc = backup_info_load(dir, &w->info, err);
    if (!rc && rename(dir, w->partial)) rc = files_errno(err, "rename", dir);
    if (!rc) rc = files_remove(description, err);
    if (!rc) rc = store_open(&w->store, &options, err);
    if (!rc && w->scratch) store_set_scratch(w->store);
    w->begun = !rc;
    if (!rc) rc = writer_note_store(w, &base, err);
    if (!rc) rc = backup_writer_complete(w, err);
    /* A stream would not have carried the keyframe of the final state, unless the log begins there or needs it
     * after a hole. */
    mem_auto char *last =
        mem_printf("%s/keyframes/%020" PRIu64 ".mdb", w->partial, w->info.revision);
    return rc || base == w->info.revision || store_lost_until(w->store) ? rc
                                                                        : files_remove(last, err);
}

/* Syncing a large scratch directory would delay the commits of a master on the same disk. */
int backup_writer_rename(const struct backup_writer *w, const char *partial, const char *path,
                         struct error *err)
{
    if (!w->scratch) return folder_publish(partial, path, err);
    return rename(partial, path) ? files_errno(err, "rename to", path) : 0;
}

/* Writes the backup's description and renames the directory to its final name. */
static int writer_publish(struct backup_writer *w, struct error *err)
{
    buf_auto struct buf json = BUF_INIT;
    mem_auto char *path = mem_printf("%s/%s", w->partial, BACKUP_FILE);
    backup_info_write(&w->info, &json);
    int rc = files_replace(path, json.data, json.len, 0600, false, err);
    return rc ? rc : backup_writer_rename(w, w->partial, w->path, err);
}

int backup_writer_finish(struct backup_writer *w, struct backup_info *out, struct error *err)
{
    int rc = backup_writer_complete(w, err);
    if (!rc && w->info.revision) rc = backup_writer_save_state(w, err);
    if (!rc && !w->scratch) rc = backup_writer_settle_files(w, err);
    if (!rc) rc = backup_writer_close(w, err);
    if (!rc) rc = writer_publish(w, err);
    if (!rc) *out = w->info;
    backup_writer_abandon(w);
    return rc;
}

void backup_writer_free(struct backup_writer *w)
{
    replay_close(w->replay);
    keyframe_receive_abandon(w->keyframe);
    store_close(w->store);
    buf_free(&w->input);
    buf_free(&w->configuration);
    mem_free(w->path);
    mem_free(w->partial);
    mem_free(w);
}

void backup_writer_abandon(struct backup_writer *w)
{
    if (!w) return;
    mem_auto char *partial = mem_strdup(w->partial);
    backup_writer_free(w);
    (void)folder_discard(partial, NULL); /* The next attempt removes any leftovers. */
}
