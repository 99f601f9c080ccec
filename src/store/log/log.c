/* Appends to, truncates and resets the log. Only one thread at a time may do so. */
#include "store/log/log_internal.h"
#include "store/marks.h"

#include "base/clock.h"
#include "base/trace.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

/* Describes an LMDB write failure in `err`. After any failure other than a full disk, the environment is unusable. */
static int log_failed(struct store *s, int rc, struct error *err, const struct segment *seg,
                      const char *what)
{
    int code = lmdb_write_code(s->log_dir, rc);
    store_mark(code == E_FULL ? STORE_MARK_append_full : STORE_MARK_write_failed);
    if (code != E_FULL) {
        s->failed = true;
        code = E_IO;
    }
    return error_set(err, code, "%s: %s: %s", seg->name, what,
                     mdb_strerror(code == E_FULL ? ENOSPC : rc));
}

/* A large record takes dedicated pages, and small records fill at least two thirds of a page. */
size_t record_disk_size(const struct record *r)
{
    size_t n = record_size(r) + 32;
    return n > 1300 ? (n + 4095) / 4096 * 4096 : n * 3 / 2;
}

static int append_check(const struct store *s, const struct record *records, size_t n,
                        size_t *bytes, struct error *err)
{
    assert(!s->read_only);
    if (s->failed)
        return error_set(
            err, E_IO,
            "the log cannot be written because an earlier write failed; restart this master");
    uint64_t index = s->bounds.last_index, term = s->bounds.last_term;
    *bytes = 0;
    for (size_t i = 0; i < n; i++) {
        const struct record *r = &records[i];
        if (r->index != index + 1)
            return error_set(err, E_INVALID, "entry %" PRIu64 " cannot follow entry %" PRIu64,
                             r->index, index);
        if (r->term < term)
            return error_set(err, E_INVALID,
                             "entry %" PRIu64 ": term %" PRIu64 " after term %" PRIu64, r->index,
                             r->term, term);
        *bytes += record_disk_size(r);
        if (r->payload.n > RECORD_MAX || *bytes > STORE_BATCH_MAX)
            return error_set(err, E_TOOBIG, "entry %" PRIu64 ": the batch is too large", r->index);
        index = r->index;
        term = r->term;
    }
    return 0;
}

size_t segment_bytes_used(const struct segment *seg)
{
    MDB_envinfo info;
    MDB_stat stat;
    mdb_env_info(seg->env, &info);
    mdb_env_stat(seg->env, &stat);
    return (info.me_last_pgno + 1) * stat.ms_psize;
}

/* Starts a new segment if the current one has reached `bytes`. The old file is truncated to its used size and is never
 * written again, except by store_rewrite. A compressed segment counts as full. The newest segment can be a compressed
 * one only if the empty segment that followed it has been deleted. */
static int log_roll(struct store *s, struct segment **seg, size_t bytes, struct error *err)
{
    MDB_env *env = (*seg)->env;
    size_t used = env ? segment_bytes_used(*seg) : SIZE_MAX;
    if (used < bytes || s->bounds.last_index < (*seg)->first) return 0;
    const struct record_base base = {
        .index = s->bounds.last_index, .term = s->bounds.last_term, .chain = s->bounds.chain};
    store_mark(STORE_MARK_segment_rolled);
    int rc = segment_create(s, &base, ".mdb", err);
    if (rc) return rc;
    segments_add(s, base.index + 1);
    s->filled_first = (*seg)->first;
    int fd;
    if (env && mdb_env_get_fd(env, &fd) == 0 && ftruncate(fd, (off_t)used))
        trace_debug("store", "%s: cannot truncate the file", (*seg)->name);
    segment_require_check(s, *seg); /* The segment was empty when its pages were last checked. */
    segment_release(s, *seg);
    *seg = NULL;
    return segment_hold(s, UINT64_MAX, seg, err);
}

static int append_put(MDB_txn *txn, const struct record *records, size_t n, struct digest *chain)
{
    for (size_t i = 0; i < n; i++) {
        size_t number = records[i].index;
        MDB_val key = {sizeof number, &number}, value = {record_size(&records[i]), NULL};
        int rc = mdb_put(txn, STORE_DBI, &key, &value, MDB_APPEND | MDB_RESERVE);
        if (rc) return rc;
        record_encode(&records[i], chain, value.mv_data);
        *chain = record_chain(chain, &records[i]);
    }
    return 0;
}

static int append_commit(struct store *s, struct segment *seg, const struct record *records,
                         size_t n, struct error *err)
{
    MDB_txn *txn;
    struct digest chain = s->bounds.chain;
    int rc = mdb_txn_begin(seg->env, NULL, 0, &txn);
    if (rc) return log_failed(s, rc, err, seg, "cannot write");
    rc = append_put(txn, records, n, &chain);
    if (rc) {
        mdb_txn_abort(txn);
        return log_failed(s, rc, err, seg, "cannot append");
    }
    uint64_t began_us = clock_now_us();
    rc = mdb_txn_commit(txn);
    histogram_add(&s->commit_times, clock_now_us() - began_us);
    if (rc) return log_failed(s, rc, err, seg, "cannot commit");
    const struct record_base last = {
        .index = records[n - 1].index, .term = records[n - 1].term, .chain = chain};
    store_set_bounds(s, &last);
    return 0;
}

/* A reader process that was killed would prevent LMDB from reusing the pages of its transaction. */
static void append_clear_dead_readers(struct store *s, struct segment *seg)
{
    int dead;
    if (++s->appends % 4096 == 0) mdb_reader_check(seg->env, &dead);
}

int store_append(struct store *s, const struct record *records, size_t n, struct error *err)
{
    size_t bytes = 0;
    int rc = append_check(s, records, n, &bytes, err);
    if (rc || n == 0) return rc;
    uint64_t began_us = clock_now_us();
    struct segment *seg = NULL;
    rc = segment_hold(s, UINT64_MAX, &seg, err);
    if (!rc) rc = log_roll(s, &seg, s->segment_bytes, err);
    if (!rc) rc = space_reserve(s, seg, bytes, err);
    if (rc == E_FULL) store_mark(STORE_MARK_append_full);
    if (!rc) clock_steps_note(s, records, n);
    if (!rc) rc = append_commit(s, seg, records, n, err);
    if (rc) s->last_time_known = false;
    if (!rc) s->appended_bytes += bytes;
    if (!rc) append_clear_dead_readers(s, seg);
    if (seg) segment_release(s, seg);
    histogram_add(&s->append_times, clock_now_us() - began_us);
    return rc;
}

uint64_t store_appended_bytes(const struct store *s)
{
    return s->appended_bytes;
}

const struct histogram *store_commit_times(const struct store *s)
{
    return &s->commit_times;
}

const struct histogram *store_append_times(const struct store *s)
{
    return &s->append_times;
}

int store_roll(struct store *s, struct error *err)
{
    struct segment *seg = NULL;
    size_t bytes;
    int rc = append_check(s, NULL, 0, &bytes, err);
    if (!rc) rc = segment_hold(s, UINT64_MAX, &seg, err);
    if (!rc) rc = log_roll(s, &seg, 0, err);
    if (seg) segment_release(s, seg);
    return rc;
}

static int truncate_records(struct store *s, struct segment *seg, uint64_t from, struct error *err)
{
    MDB_txn *txn;
    MDB_cursor *c = NULL;
    MDB_val key, value;
    int rc = mdb_txn_begin(seg->env, NULL, 0, &txn);
    if (rc) return log_failed(s, rc, err, seg, "cannot write");
    rc = mdb_cursor_open(txn, STORE_DBI, &c);
    while (!rc && (rc = mdb_cursor_get(c, &key, &value, MDB_LAST)) == 0) {
        size_t number = 0;
        if (key.mv_size == sizeof number) memcpy(&number, key.mv_data, sizeof number);
        if (number < from) break;
        rc = mdb_cursor_del(c, 0);
    }
    if (c) mdb_cursor_close(c);
    if (rc) {
        mdb_txn_abort(txn);
        return log_failed(s, rc, err, seg, "cannot truncate");
    }
    rc = mdb_txn_commit(txn);
    return rc ? log_failed(s, rc, err, seg, "cannot commit") : 0;
}

/* Returns the index after the newest compressed segment that a truncation at `from` would change or make the newest
 * segment, or 0 if there is none. The caller holds `names`. */
static uint64_t truncate_compressed_end(const struct store *s, uint64_t from)
{
    struct block_summary summary;
    for (size_t i = s->count; i-- > 0;) {
        if (block_summary_of(s->segments[i]->path, &summary)) return summary.end_key;
        if (s->segments[i]->first < from) break;
    }
    return 0;
}

static int truncate_refuse(uint64_t from, struct error *err)
{
    return error_set(err, E_INVALID, "entry %" PRIu64 " is committed and cannot be truncated",
                     from);
}

/* Deletes the segments that start at `from` or later. It deletes the newest first and syncs the directory after each
 * deletion, so that a crash at any point leaves a prefix of the log. The caller holds `names`. */
static int truncate_unlink(struct store *s, uint64_t from, struct error *err)
{
    while (s->count > 1 && s->segments[s->count - 1]->first >= from) {
        store_mark(STORE_MARK_segment_cut);
        /* The previous segment may be written next, so its pages must be checked again: unlike reads, writes are not
         * guarded against damaged pages. */
        segment_require_check(s, s->segments[s->count - 2]);
        int rc = segment_unlink(s, s->segments[s->count - 1], err);
        if (!rc && !s->no_sync) rc = files_sync_dir(s->log_dir, err);
        if (rc) return rc;
    }
    return 0;
}

/* A backfill compresses entries that Raft does not know yet, and may have to take them back. This makes the segment
 * with entry `from` writable again. The later segments are deleted first, which frees space for that. */
static int truncate_expand(struct store *s, uint64_t from, struct error *err)
{
    unsigned attempts = 30;
    pthread_mutex_lock(&s->rewriting);
    pthread_mutex_lock(&s->names);
    int rc = truncate_unlink(s, from + 1, err);
    pthread_mutex_unlock(&s->names);
    if (!rc) rc = store_load_bounds(s, err);
    if (!rc) rc = store_roll(s, err); /* Only a sealed segment can be replaced. */
    /* Each attempt waits for the segment's readers, and a truncation must not fail because of them. */
    if (!rc)
        while ((rc = segment_expand(s, from, err)) == E_BUSY && --attempts) continue;
    pthread_mutex_unlock(&s->rewriting);
    return rc;
}

/* A compressed segment cannot be written, so the segment after it is kept even if it is empty. Returns E_INVALID if
 * `from` is in one. Its entries are committed, although the file `committed` may not say so after a crash. */
static int truncate_segments(struct store *s, uint64_t from, struct error *err)
{
    pthread_mutex_lock(&s->names);
    uint64_t kept = truncate_compressed_end(s, from);
    int rc =
        from < kept ? truncate_refuse(from, err) : truncate_unlink(s, from + (from == kept), err);
    pthread_mutex_unlock(&s->names);
    return rc;
}

static int truncate_files(struct store *s, uint64_t from, struct error *err)
{
    uint64_t raft_last = 0;
    int rc = truncate_segments(s, from, err);
    if (rc != E_INVALID) return rc;
    if ((rc = store_backfill_get(s, &raft_last, err))) return rc;
    if (!raft_last) return truncate_refuse(from, err);
    rc = truncate_expand(s, from, err);
    return rc ? rc : truncate_segments(s, from, err);
}

int store_truncate(struct store *s, uint64_t from_index, struct error *err)
{
    assert(!s->read_only);
    if (s->failed)
        return error_set(
            err, E_IO,
            "the log cannot be written because an earlier write failed; restart this master");
    if (from_index == s->bounds.last_index + 1) return 0;
    if (from_index > s->bounds.last_index)
        return error_set(err, E_INVALID,
                         "cannot truncate the Raft log from index %" PRIu64
                         ", because it ends at %" PRIu64,
                         from_index, s->bounds.last_index);
    /* Another thread may be dropping the oldest entries. */
    uint64_t first = store_bounds(s).first_index;
    if (from_index < first)
        return error_set(err, E_GONE,
                         "cannot truncate the Raft log from index %" PRIu64
                         ", because it begins at %" PRIu64,
                         from_index, first);
    if (from_index <= store_committed_get(s)) return truncate_refuse(from_index, err);
    s->last_time_known = false;
    int rc = truncate_files(s, from_index, err);
    struct segment *seg = NULL;
    if (!rc) rc = segment_hold(s, UINT64_MAX, &seg, err);
    if (!rc && seg->blocks) rc = truncate_refuse(from_index, err);
    if (!rc) rc = space_reserve(s, seg, 64 << 10, err);
    if (!rc) rc = truncate_records(s, seg, from_index, err);
    if (seg) segment_release(s, seg);
    int loaded = store_load_bounds(s, rc ? NULL : err);
    return rc ? rc : loaded;
}

int log_finish_reset(struct store *s, struct error *err)
{
    uint64_t *resets = NULL, *firsts = NULL;
    size_t n = 0, old = 0;
    int rc = files_numbers(s->log_dir, ".reset", &resets, &n, err);
    if (!rc && n) rc = files_numbers(s->log_dir, ".mdb", &firsts, &old, err);
    for (size_t i = 0; !rc && n && i < old; i++) {
        mem_auto char *path = mem_printf("%s/%020" PRIu64 ".mdb", s->log_dir, firsts[i]);
        mem_auto char *lock = mem_printf("%s-lock", path);
        rc = files_remove(path, err);
        if (!rc) rc = files_remove(lock, err);
    }
    if (!rc && n) {
        store_mark(STORE_MARK_reset_finished);
        uint64_t first = resets[n - 1];
        mem_auto char *from = mem_printf("%s/%020" PRIu64 ".reset", s->log_dir, first);
        mem_auto char *to = mem_printf("%s/%020" PRIu64 ".mdb", s->log_dir, first);
        if (rename(from, to)) rc = files_errno(err, "rename to", to);
        if (!rc && !s->no_sync) rc = files_sync_dir(s->log_dir, err);
    }
    mem_free(resets);
    mem_free(firsts);
    return rc;
}

/* The reset takes effect when the new segment appears under its .reset name. log_finish_reset does the rest, either
 * here or, after a crash, at the next store_open. */
int store_reset(struct store *s, uint64_t index, uint64_t term, const struct digest *chain,
                struct error *err)
{
    assert(!s->read_only);
    if (s->failed)
        return error_set(
            err, E_IO,
            "the log cannot be written because an earlier write failed; restart this master");
    const struct record_base base = {.index = index, .term = term, .chain = *chain};
    s->last_time_known = false;
    int rc = segment_create(s, &base, ".reset", err);
    pthread_mutex_lock(&s->names);
    if (!rc) rc = log_finish_reset(s, err);
    if (!rc) rc = segments_scan(s, err);
    pthread_mutex_unlock(&s->names);
    if (!rc) rc = store_load_bounds(s, err);
    if (!rc) store_committed_set(s, index);
    return rc;
}
