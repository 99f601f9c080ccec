/* The part of `logship verify` that checks a single directory. */
#include "base/files.h"
#include "base/mem.h"
#include "history/backup/single/rehearsal.h"
#include "history/erasure/check.h"
#include "history/repair/accepted_loss.h"
#include "history/repair/loss.h"
#include "history/replay/replay.h"
#include "history/retention/drop.h"
#include "history/verify/data/verify.h"
#include "proto/scalar/timefmt.h"
#include "store/keyframe/keyframe.h"

#include <inttypes.h>
#include <sys/stat.h>

static void verify_report(void *ctx, bool damage, const char *line)
{
    fprintf(ctx, "  %s%s\n", damage ? "DAMAGED " : "", line);
}

/* A missing file or entry is damage too. Any other error, such as a lack of memory, says nothing about the data. */
static void verify_set_result(struct verified *v, int rc)
{
    v->damaged = rc == E_CORRUPT || rc == E_NOTFOUND || rc == E_GONE;
    v->unchecked = rc && !v->damaged;
}

int verify_fold(struct store *s, uint64_t from, uint64_t to, struct digest *out,
                uint64_t *out_revision, struct error *err)
{
    struct replay *r;
    int rc = replay_open(&r, s, from, err);
    if (rc) return rc;
    replay_accept_loss(r);
    rc = replay_to(r, to, err);
    if (replay_lost(r).last) rc = error_set(err, E_GONE, "that state depends on lost entries");
    *out = replay_world(r)->digest;
    *out_revision = replay_world(r)->revision;
    replay_close(r);
    return rc;
}

/* Reads the revision and state digest of the newest keyframe at or before revision `at_most`. */
static int verify_keyframe(struct store *s, uint64_t at_most, uint64_t *out_revision,
                           struct digest *out, struct error *err)
{
    struct keyframe *k;
    int rc = keyframe_open(s, at_most, &k, err);
    if (rc) return rc;
    *out_revision = keyframe_meta(k)->revision;
    *out = keyframe_meta(k)->state;
    keyframe_close(k);
    return 0;
}

/* Checks each keyframe, newest first: folding the log from the previous keyframe must produce the digest that the
 * keyframe records. A keyframe is not checked if the entries before it are dropped or lost. */
static int verify_keyframes(struct store *s, struct error *err)
{
    uint64_t revision, folded;
    struct digest stated, state;
    int rc = verify_keyframe(s, UINT64_MAX, &revision, &stated, err);
    while (!rc && revision) {
        rc = verify_fold(s, revision - 1, revision, &state, &folded, err);
        if (!rc && !digest_equal(&state, &stated))
            return error_set(err, E_CORRUPT,
                             "snapshot of revision %" PRIu64
                             ": replaying the log before it produces a different state",
                             revision);
        if (!rc || rc == E_GONE) rc = verify_keyframe(s, revision - 1, &revision, &stated, err);
    }
    return rc == E_NOTFOUND || rc == E_GONE ? 0 : rc;
}

/* If the directory is a backup, checks its state against the one that the backup's description records. */
static int verify_backup(const struct verified *v, uint64_t revision, FILE *to, struct error *err)
{
    struct backup_info info;
    char time[TIME_TEXT];
    int rc = backup_info_load(v->dir, &info, err);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    const struct log_bounds bounds = store_bounds(v->store);
    if (revision != info.revision || !digest_equal(&v->state, &info.state) ||
        !digest_equal(&bounds.chain, &info.chain))
        return error_set(err, E_CORRUPT, "this is not the state that the file 'backup' describes");
    time_format_ms(info.time_ms, time);
    fprintf(to, "  backup of cluster %s at %s\n", info.cluster, time);
    return 0;
}

/* The linear search for the first event is short, because entries without events are rare: there is about one per
 * leader change. */
void verify_put_entries(struct store *s, uint64_t first, uint64_t last, struct buf *out)
{
    struct chain_head before = {0}, from = {0}, until;
    char begin[TIME_TEXT], end[TIME_TEXT];
    if (head_at(s, last, &until, NULL)) return;
    if (first > 1 && head_at(s, first - 1, &before, NULL)) return;
    if (until.revision == before.revision) return;
    while (first <= last && !head_at(s, first, &from, NULL) && from.revision == before.revision)
        first++;
    time_format_ms(from.time_ms, begin);
    time_format_ms(until.time_ms, end);
    if (before.revision + 1 == until.revision)
        buf_printf(out, ": revision %" PRIu64 ", %s", until.revision, end);
    else
        buf_printf(out, ": revisions %" PRIu64 " to %" PRIu64 ", %s to %s", before.revision + 1,
                   until.revision, begin, end);
}

/* Prints the cluster ID, the range of revisions and the head of the hash chain, which are the values that an auditor
 * records. */
static int verify_head(struct verified *v, FILE *to, struct error *err)
{
    struct store_identity identity;
    uint64_t end = store_committed_get(v->store);
    buf_auto struct buf line = BUF_INIT;
    char hex[DIGEST_HEX];
    const struct log_bounds bounds = store_bounds(v->store);
    if (end > bounds.last_index || !end) end = bounds.last_index;
    int rc = store_identity_get(v->store, &identity, err);
    if (rc) return rc;
    v->id = identity.server_id;
    buf_printf(&line, "  cluster %s", identity.cluster);
    if (end) rc = head_at(v->store, end, &v->head, err);
    if (end && !rc) verify_put_entries(v->store, bounds.first_index, end, &line);
    fprintf(to, "%s\n", line.data);
    if (rc || !v->head.entry) return rc;
    digest_hex(&v->head.chain, hex);
    fprintf(to, "  head of the chain: entry %" PRIu64 ", term %" PRIu64 ", %s\n", v->head.entry,
            v->head.term, hex);
    return 0;
}

static int verify_replay(struct verified *v, FILE *to, struct error *err)
{
    static const struct digest none;
    uint64_t revision = 0;
    char hex[DIGEST_HEX];
    int rc = v->damaged || v->unchecked ? 0 : verify_keyframes(v->store, err);
    if (!rc) rc = verify_fold(v->store, UINT64_MAX, UINT64_MAX, &v->state, &revision, err);
    if (rc != E_NOTFOUND) {
        v->state = none;
        return rc;
    }
    digest_hex(&v->state, hex);
    fprintf(to, "  state at revision %" PRIu64 ": digest %s\n", revision, hex);
    return verify_backup(v, revision, to, err);
}

static int verify_erasures(const struct verified *v, FILE *to, struct error *err)
{
    struct backup_info info;
    bool is_copy = backup_info_load(v->dir, &info, NULL) == 0;
    return erasures_check(v->store, is_copy, verify_report, to, err);
}

/* Lists the final holes that the operator has accepted, according to the newest state that this directory has.
 * The holes of a backup are those of its cluster, and no fault of its own. */
static void verify_find_accepted(const char *dir, struct log_holes *out)
{
    struct store *s;
    struct replay *r = NULL;
    struct log_holes holes = {0};
    mem_auto char *file = mem_printf("%s/holes", dir);
    struct backup_info info;
    const bool is_backup = !backup_info_load(dir, &info, NULL);
    out->count = 0;
    if (!files_exists(file) ||
        store_open(&s, &(struct store_options){.dir = dir, .read_only = true}, NULL))
        return;
    if (!replay_open(&r, s, UINT64_MAX, NULL) && replay_to(r, UINT64_MAX, NULL) == E_NOTFOUND)
        store_holes_get(s, &holes);
    for (const struct log_hole *h = holes.items; h < holes.items + holes.count; h++)
        if (h->is_final && (is_backup || loss_is_accepted(replay_world(r),
                                                          loss_id_of(LOSS_OF_ENTRIES, h->entries))))
            out->items[out->count++] = *h;
    replay_close(r);
    store_close(s);
}

static void verify_report_accepted(void *ctx, bool damage, const char *line)
{
    (void)damage;
    fprintf(ctx, "  known loss: %s\n", line);
}

static void verify_losses(const struct verified *v, const struct log_holes *accepted, FILE *to)
{
    struct log_holes holes;
    struct repair_record record;
    buf_auto struct buf line = BUF_INIT;
    repair_record_load(v->store, &record);
    if (record.lost.first_index >= store_bounds(v->store).first_index)
        loss_put_end(&record.lost, &line);
    if (line.len) verify_report(to, false, line.data);
    store_holes_get(v->store, &holes);
    for (size_t i = 0; i < holes.count; i++)
        loss_report(v->store, holes.items[i].entries,
                    log_holes_has_final(accepted, holes.items[i].entries) ? verify_report_accepted
                                                                          : verify_report,
                    to);
}

static bool beginning_is_accepted(struct store *s)
{
    struct replay *r = NULL;
    const struct log_range gap = {1, store_bounds(s).first_index - 1};
    const bool is_accepted = !replay_open(&r, s, UINT64_MAX, NULL) &&
                             replay_to(r, UINT64_MAX, NULL) == E_NOTFOUND &&
                             loss_is_accepted(replay_world(r), loss_id_of(LOSS_OF_HISTORY, gap));
    replay_close(r);
    return is_accepted;
}

/* A backup may have been taken without its older history on purpose, which drop_check reports. */
static int verify_beginning(const struct verified *v, FILE *to, struct error *err)
{
    struct backup_info info;
    int rc = drop_check(v->store, verify_report, to, err);
    if (rc && rc != DROP_BASE_LOST) return rc;
    if (!rc && backup_info_load(v->dir, &info, NULL) != E_NOTFOUND) return 0;
    rc = rc ? (err->code = E_CORRUPT) : loss_check_beginning(v->store, err);
    if (rc != E_CORRUPT || !beginning_is_accepted(v->store)) return rc;
    verify_report_accepted(to, false, err->text);
    return 0;
}

/* Checks the files first, which works even if the directory can no longer be opened normally. Then opens the store
 * normally, which still works if the end of the log is intact, and folds the log. */
static int verify_open(struct verified *v, FILE *to, struct error *err)
{
    struct store *s;
    struct store_options options = {.dir = v->dir, .read_only = true, .check_only = true};
    struct error later = {0};
    struct log_holes accepted;
    verify_find_accepted(v->dir, &accepted);
    int rc = store_open(&s, &options, err);
    if (rc) return rc;
    rc = store_verify_except(s, &accepted, verify_report, to, err);
    store_close(s);
    verify_set_result(v, rc);
    options.check_only = false;
    int opened = store_open(&v->store, &options, &later);
    if (opened) v->store = NULL;
    if (!opened) verify_losses(v, &accepted, to);
    if (!opened) opened = verify_head(v, to, &later);
    if (!opened) opened = verify_replay(v, to, &later);
    if (!opened && !rc) opened = verify_beginning(v, to, &later);
    if (!opened && !rc) opened = verify_erasures(v, to, &later);
    if (rc || !opened) return rc;
    *err = later;
    return opened;
}

/* Returns the modification time of the log directory, which changes whenever a master replaces or removes log files. */
static struct timespec log_changed(const char *dir)
{
    struct stat st = {0};
    mem_auto char *path = mem_printf("%s/log", dir);
    return stat(path, &st) ? (struct timespec){0} : st.st_mtim;
}

/* Repeats a failed check if the log files changed during it. A running master may delete files while they are being
 * read, and that is not damage. */
static int verify_until_still(struct verified *v, FILE *to, struct error *err)
{
    enum { TRIES = 5 };
    for (int i = 1; v->running && i < TRIES; i++) {
        char *text = NULL;
        size_t n = 0;
        struct timespec before = log_changed(v->dir);
        FILE *lines = open_memstream(&text, &n);
        if (!lines) break;
        int rc = verify_open(v, lines, err);
        struct timespec after = log_changed(v->dir);
        bool counts = !rc || (before.tv_sec == after.tv_sec && before.tv_nsec == after.tv_nsec);
        if (fclose(lines) == 0 && counts) fputs(text, to);
        free(text);
        if (counts) return rc;
        store_close(v->store);
        v->store = NULL;
    }
    return verify_open(v, to, err);
}

static int verify_restore(const struct verified *v, struct error *err)
{
    struct backup_source from = {.store = v->store, .is_backup = true};
    int rc = backup_info_load(v->dir, &from.info, err);
    if (rc == E_NOTFOUND) return 0; /* The directory is a master's. */
    return rc ? rc : rehearsal_verify(&from, err);
}

void verify_directory(const char *dir, FILE *to, struct verified *out)
{
    struct error err = {0};
    struct verified v = {.dir = mem_strdup(dir), .running = store_is_in_use(dir)};
    const char *slash = strrchr(v.dir, '/');
    v.name = slash && slash[1] ? slash + 1 : v.dir;
    fprintf(to, "%s\n", dir);
    int rc = verify_until_still(&v, to, &err);
    int restored = rc ? 0 : verify_restore(&v, &err);
    if (restored == E_CORRUPT) rc = restored;
    verify_set_result(&v, rc);
    if (rc)
        fprintf(to, "  %s %s\n", v.damaged ? "DAMAGED" : "could not be checked:",
                err.text[0] ? err.text : error_string(rc));
    else if (restored)
        fprintf(to, "  intact, but could not be verified by a restore in $TMPDIR: %s\n", err.text);
    else
        fputs("  good\n", to);
    *out = v;
}

void verify_close(struct verified *v)
{
    store_close(v->store);
    mem_free(v->dir);
}
