#include "history/backup/single/restore.h"

#include "actors/system/guarded_objects.h"
#include "base/files.h"
#include "base/mem.h"
#include "history/backup/single/backup_folder.h"
#include "history/backup/single/backup_internal.h"
#include "history/backup/single/backup_reader.h"
#include "history/backup/single/earlier_runs.h"
#include "history/backup/single/revision_bound.h"
#include "history/backup/single/schedule_secret.h"
#include "history/backup/single/site_addresses.h"
#include "history/site_view/site_view.h"
#include "proto/log/recording.h"
#include "raft/wire/wire.h"

#include <assert.h>
#include <endian.h>
#include <raft.h>
#include <stdio.h>

enum {
    TERMS_SKIPPED = 1000,
    /* The range of the clock-dependent amount that a restore adds to the Raft term. It is small because an empty master
     * ignores a leader that is 2^32 terms ahead of it. */
    TERMS_BY_CLOCK = 1 << 20,
};

struct restore {
    struct restore_options options;
    /* Writes the directory of the first master. The other directories are copies of it. */
    struct backup_writer *first;
    struct restore_result result;
    struct earlier_runs earlier;
    /* For each member slot, the index of the entry that assigns it to its new master. */
    uint64_t entries[STORE_PEERS_MAX];
};

static char *restore_partial(const struct restore *r, unsigned slot)
{
    return mem_printf("%s/restored-%u.partial", r->options.into, slot);
}

static int restore_copy(struct restore *r, const struct backup_source *from, struct error *err)
{
    struct backup_reader *reader;
    buf_auto struct buf frame = BUF_INIT;
    if (!from->store) return backup_writer_take_over(r->first, from->dir, err);
    int rc = backup_reader_open_with_holes(&reader, from->store, &from->info, 0, err);
    if (rc) return rc;
    if (backup_reader_skips_history(reader))
        fputs("warning: the result has only the history after the last lost entry\n", stderr);
    while (!rc && !(rc = backup_reader_next(reader, &frame, err))) {
        rc = backup_writer_write(r->first, frame.data, frame.len, err);
        buf_clear(&frame);
    }
    backup_reader_close(reader);
    return rc == E_NOTFOUND ? backup_writer_complete(r->first, err) : rc;
}

/* Gives each member slot a new master ID above all that were ever used, such that (ID - 1) % masters + 1 is the slot.
 * Returns E_CONFLICT if the source does not have the required number of masters. */
static int restore_choose_ids(struct restore *r, struct error *err)
{
    struct restore_result *out = &r->result;
    uint64_t last_master = r->options.last_master;
    out->info = r->first->info;
    out->masters = r->first->masters;
    if (r->options.masters && r->options.masters != out->masters)
        return error_set(err, E_CONFLICT,
                         "the data is from a cluster with %u masters, but this cluster has %u",
                         out->masters, r->options.masters);
    if (last_master < out->info.last_master) last_master = out->info.last_master;
    /* The log may end with a handover to masters that are in no member list yet. */
    mem_auto struct site_view *sites = mem_new(struct site_view);
    if (!site_view_of_world(replay_world(r->first->replay), sites, NULL) &&
        last_master < sites->last_id)
        last_master = sites->last_id;
    uint64_t round = last_master ? (last_master - 1) / out->masters + 1 : 1;
    for (unsigned i = 0; i < out->masters; i++) out->ids[i] = round * out->masters + i + 1;
    return 0;
}

static int restore_append(struct restore *r, struct record *record, struct error *err)
{
    struct store *s = r->first->store;
    uint64_t vote;
    record->index = store_bounds(s).last_index + 1;
    store_hard_state_get(s, &record->term, &vote);
    return store_append(s, record, 1, err);
}

static int restore_replace(struct restore *r, unsigned slot, struct error *err)
{
    const uint64_t words[] = {htole64(r->result.ids[slot - 1]),
                              htole64(r->first->members[slot - 1]),
                              htole64((uint64_t)r->options.now_ms)};
    static_assert(sizeof words == REPLACEMENT_BYTES, "its form in the log");
    struct record record = {.type = RECORD_REPLACEMENT,
                            .payload = {(const char *)words, sizeof words}};
    int rc = restore_append(r, &record, err);
    r->entries[slot - 1] = record.index;
    return rc;
}

/* Appends and folds an entry whose events start after the skipped revisions and those of the previous entries. */
static int restore_add_entry(struct restore *r, struct entry_writer *writer, struct error *err)
{
    struct backup_writer *w = r->first;
    buf_auto struct buf entry = BUF_INIT;
    uint64_t folded = replay_world(w->replay)->revision;
    uint64_t first = (folded > r->result.revision ? folded : r->result.revision) + 1;
    entry_finish(writer, r->options.now_ms, first, &entry);
    entry_free(writer);
    struct record record = {.type = RAFT_COMMAND,
                            .first_revision = first,
                            .time_ms = r->options.now_ms,
                            .payload = {entry.data, entry.len}};
    int rc = restore_append(r, &record, err);
    if (rc) return rc;
    store_committed_set(w->store, record.index);
    return replay_step(w->replay, 0, err);
}

static int restore_skip_revisions(struct restore *r, struct error *err)
{
    struct entry_writer writer;
    const struct revision_sample backup = {r->result.info.revision, r->result.info.time_ms};
    r->result.revision = revision_bound(backup, r->options.now_ms);
    if (r->result.revision < r->earlier.revision) r->result.revision = r->earlier.revision;
    entry_begin(&writer);
    /* Older versions would otherwise mistake the gap for corruption. */
    writer.format = feature_level(FEATURE_REVISION_GAPS);
    return restore_add_entry(r, &writer, err);
}

static int restore_pause_backups(struct restore *r, struct error *err)
{
    struct world *world = replay_world(r->first->replay);
    const struct object *secret = schedule_secret_find(world);
    struct entry_writer writer;
    r->result.paused_backups = secret != NULL;
    if (!secret) return 0;
    entry_begin(&writer);
    writer.format = world->format;
    schedule_secret_put_pause(secret, r->options.now_ms, &writer);
    return restore_add_entry(r, &writer, err);
}

/* The restored cluster may be only a rehearsal, and must then neither feed nor fence the original cluster's sites. */
static int restore_forget_sites(struct restore *r, struct error *err)
{
    struct world *world = replay_world(r->first->replay);
    struct entry_writer writer;
    if (!sites_secret_find(world)) return 0;
    entry_begin(&writer);
    writer.format = world->format;
    entry_txn(&writer, &(struct txn){.user = STR("system:logship-restore")});
    entry_event(&writer, &(struct event){.type = EVENT_REMOVED,
                                         .kind = kind_secret,
                                         .ns = STR(SITES_NAMESPACE),
                                         .name = STR(SITES_SECRET)});
    site_addresses_put_renames(world, r->options.host, &writer);
    return restore_add_entry(r, &writer, err);
}

/* Starts the restored cluster's history: sets a new term, appends the entries that replace every master and skip
 * revisions, and saves the resulting state. The term is above those of the lost masters and depends on the time, so
 * that directories from two restores, if mixed by mistake, do not hold different entries with the same term. */
static int restore_found_quorum(struct restore *r, struct error *err)
{
    struct backup_writer *w = r->first;
    uint64_t last_term = w->info.term > r->earlier.term ? w->info.term : r->earlier.term;
    uint64_t term = last_term + TERMS_SKIPPED + (uint64_t)r->options.now_ms % TERMS_BY_CLOCK;
    int rc = store_hard_state_set(w->store, term, 0, err);
    for (unsigned k = 1; !rc && k <= r->result.masters; k++) rc = restore_replace(r, k, err);
    if (!rc) rc = restore_skip_revisions(r, err);
    if (!rc) rc = restore_pause_backups(r, err);
    if (!rc) rc = restore_forget_sites(r, err);
    r->result.has_settings = settings_secret_find(replay_world(w->replay)) != NULL;
    r->result.state = replay_world(w->replay)->digest;
    return rc ? rc : backup_writer_save_state(w, err);
}

/* Turns a copy into the directory of one specific master, by writing its ID and recording that every member slot has a
 * new master. */
static int restore_make_master(const struct restore *r, unsigned slot, struct error *err)
{
    mem_auto char *dir = restore_partial(r, slot);
    struct store_options options = {.dir = dir, .no_sync = true};
    struct store *s;
    int rc = store_open(&s, &options, err);
    if (rc) return rc;
    struct stale_disk_evidence known = {.slot_entry = r->entries[slot - 1],
                                        .slot_entry_applied = 1};
    for (unsigned k = 1; k <= r->result.masters; k++) {
        if (k == slot) continue;
        known.peers[known.count] = (struct store_peer){.id = r->result.ids[k - 1]};
        known.slot_entries[known.count++] = r->entries[k - 1];
    }
    rc = store_identity_renumber(s, r->result.ids[slot - 1], err);
    if (!rc) rc = store_stale_disk_set(s, &known, 1, err);
    store_close(s);
    return rc;
}

static char *restore_path(const struct restore *r, unsigned slot)
{
    return mem_printf("%s/m%llu", r->options.into, (unsigned long long)r->result.ids[slot - 1]);
}

static int restore_check_free(const struct restore *r, struct error *err)
{
    int rc = 0;
    for (unsigned k = 1; !rc && k <= r->result.masters; k++) {
        mem_auto char *path = restore_path(r, k);
        rc = folder_check_free(path, err);
    }
    return rc;
}

static int restore_publish(const struct restore *r, struct error *err)
{
    int rc = 0;
    for (unsigned k = 1; !rc && k <= r->result.masters; k++) {
        mem_auto char *partial = restore_partial(r, k), *path = restore_path(r, k);
        rc = backup_writer_rename(r->first, partial, path, err);
    }
    return rc;
}

static int restore_ask_caller(const struct restore *r, struct error *err)
{
    struct restore_preview preview = {.world = replay_world(r->first->replay)};
    struct raft_configuration conf;
    int rc = configuration_read(buf_str(&r->first->configuration), &conf, err);
    if (rc) return rc;
    for (unsigned i = 0; i < conf.n && i < STORE_PEERS_MAX; i++)
        if (conf.servers[i].role == RAFT_VOTER)
            preview.masters[preview.master_count++] = conf.servers[i].address;
    rc = r->options.check(r->options.ctx, &preview, err);
    raft_configuration_close(&conf);
    return rc;
}

const struct object *restore_find_erased(struct world *w)
{
    for (unsigned k = 0; k < w->kind_count; k++) {
        const struct kind *kind = world_kind_at(w, k);
        for (struct actor *a = kind ? world_first(w, kind, NULL) : NULL; a;
             a = world_next(a, NULL)) {
            const struct doc *status = a->object->status.form; /* An erased status is not split. */
            if (a->object->body->stored || (status && status->stored)) return a->object;
        }
    }
    return NULL;
}

/* A state before the end of the original log can have objects whose content was erased later. */
static int restore_check_erased(struct world *w, struct error *err)
{
    const struct object *o = restore_find_erased(w);
    if (!o) return 0;
    return error_set(err, E_GONE,
                     "the content that %s %.*s had at that time was erased later; "
                     "restore a later state, or use a backup from before the erasure",
                     o->id->kind->kind, STR_ARGS(object_name(o)));
}

/* Controllers must never run on a recording, whose webhooks and volumes are those of the recorded cluster. */
static int restore_check_recording(struct restore *r, struct error *err)
{
    const struct str sources = STR(RECORDING_SOURCES);
    r->result.is_recording =
        kind_known(sources) && world_count(replay_world(r->first->replay), kind_by_key(sources));
    if (!r->result.is_recording || r->options.accepts_recording) return 0;
    return error_set(err, E_UNSUPPORTED,
                     "this is a copy of a recording. Use 'logship restore' with a new --dir to "
                     "open it, or 'logship fork --from' to run a sandbox");
}

static int restore_write(struct restore *r, const struct backup_source *from, struct error *err)
{
    int rc = restore_copy(r, from, err);
    if (!rc) rc = restore_check_erased(replay_world(r->first->replay), err);
    if (!rc) rc = restore_check_recording(r, err);
    if (!rc && r->options.check && !r->result.is_recording) rc = restore_ask_caller(r, err);
    if (!rc && r->options.alone) rc = backup_writer_keep_one_master(r->first, err);
    if (!rc) rc = restore_choose_ids(r, err);
    if (!rc) rc = restore_check_free(r, err);
    if (!rc) rc = restore_found_quorum(r, err);
    if (!rc && !r->options.scratch) rc = backup_writer_settle_files(r->first, err);
    if (!rc) rc = backup_writer_close(r->first, err);
    mem_auto char *first = restore_partial(r, 1);
    for (unsigned k = 2; !rc && k <= r->result.masters; k++) {
        mem_auto char *other = restore_partial(r, k);
        rc = folder_discard(other, err);
        if (!rc) rc = folder_clone(first, other, err);
    }
    for (unsigned k = 1; !rc && k <= r->result.masters; k++) rc = restore_make_master(r, k, err);
    return rc ? rc : restore_publish(r, err);
}

int restore_masters(const struct backup_source *from, const struct restore_options *options,
                    struct restore_result *out, struct error *err)
{
    struct restore r = {.options = *options,
                        .result.dropped_changes = from->dropped_changes,
                        .earlier =
                            earlier_runs_find(options->into, from->info.cluster, options->now_ms)};
    mem_auto char *first = mem_printf("%s/restored-1", options->into);
    int rc = files_make_dirs(options->into, err);
    if (!rc) rc = backup_writer_open(&r.first, first, err);
    if (rc) return rc;
    backup_writer_set_scratch(r.first, options->scratch);
    rc = restore_write(&r, from, err);
    backup_writer_abandon(r.first);
    for (unsigned k = 2; k <= r.result.masters; k++) {
        mem_auto char *partial = restore_partial(&r, k);
        (void)folder_discard(partial, NULL);
    }
    if (!rc) *out = r.result;
    return rc;
}

void restore_print_notes(const struct restore_result *result)
{
    if (result->dropped_changes)
        printf("  it lacks the %llu changes of the other branches; keep their directories\n",
               (unsigned long long)result->dropped_changes);
    if (result->paused_backups)
        puts("  scheduled backups are paused; unless this is a rehearsal, run 'logship backup "
             "resume'");
    if (result->has_settings)
        puts("  the cluster's settings are also those of that time; check them with 'logship "
             "settings show'");
}

void restore_check_clock(const struct restore_result *result, int64_t now_ms)
{
    enum { TOLERANCE_MS = 2000 };
    if (result->info.time_ms - now_ms <= TOLERANCE_MS) return;
    fprintf(stderr,
            "warning: this machine's clock is %lld s behind the last restored change. New "
            "revisions are derived from "
            "the clock, so they may be below those of an earlier restore on another machine. If "
            "this clock is wrong, "
            "set it and restore again\n",
            (long long)(result->info.time_ms - now_ms) / 1000);
}
