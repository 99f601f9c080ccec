#include "store/integrity/check.h"

#include "store/log/wal_view.h"
#include "store/marks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static uint64_t tail_start(const struct reader *r, uint64_t tail_bytes)
{
    uint64_t used = r->compressed ? r->limit : segment_bytes_used(r->seg);
    uint64_t n = r->last - r->base.index;
    if (used <= tail_bytes || n == 0) return r->base.index + 1;
    return r->last - (uint64_t)((double)n * (double)tail_bytes / (double)used);
}

/* Adds the index of a further damaged entry to the error message about the first one. */
static void check_add_damaged(uint64_t count, uint64_t index, struct error *err)
{
    enum { NAMED = 8 };
    if (!err || count < 2 || count > NAMED + 1) return;
    size_t n = strlen(err->text);
    if (count > NAMED)
        snprintf(err->text + n, sizeof err->text - n, " and more");
    else
        snprintf(err->text + n, sizeof err->text - n, "%s %" PRIu64,
                 count == 2 ? "; also damaged:" : ",", index);
}

/* Counts a damaged entry. The first one provides the error message. */
static void check_found(struct check_result *out, uint64_t index, const struct error *why,
                        struct error *err)
{
    if (!out->damaged++ && err) *err = *why;
    check_add_damaged(out->damaged, index, err);
}

/* Checks that each record continues the hash chain. `known` says that the first record directly follows out->last. */
static void check_chain(const struct reader *r, const struct batch *b, bool known,
                        struct check_result *out, struct error *err)
{
    for (size_t i = 0; i < b->count; i++) {
        const struct chain_link *l = &b->links[i];
        uint64_t index = l->record.index;
        if ((known || i) && !digest_equal(&out->last.chain, &l->previous)) {
            struct error why = {0};
            error_set(&why, E_CORRUPT, "%s: entry %" PRIu64 ": does not continue the hash chain",
                      r->seg->name, index);
            check_found(out, index, &why, err);
        } else {
            out->records++;
        }
        out->last = (struct record_base){.index = index, .term = l->record.term, .chain = l->chain};
    }
}

/* The check can continue after a damaged entry, because each record stores the chain value that it continues. */
static int check_records(struct reader *r, uint64_t index, const struct log_holes *accepted,
                         struct check_result *out, struct error *err)
{
    struct batch b = {0};
    int rc = 0;
    out->last = r->base;
    while (index <= r->last && (!rc || rc == E_CORRUPT)) {
        struct error why = {0};
        bool known = out->last.index + 1 == index;
        rc = batch_read(&b, r, index, BATCH_BYTES, &why);
        check_chain(r, &b, known, out, err);
        index += b.count;
        if (rc == E_CORRUPT && accepted &&
            log_holes_has_final(accepted, (struct log_range){index, index})) {
            index++;
        } else if (rc == E_CORRUPT) {
            check_found(out, index, &why, err);
            index = reader_damage_end(r, index) + 1;
        }
        if (rc && rc != E_CORRUPT && err) *err = why;
    }
    batch_free(&b);
    if (rc && rc != E_CORRUPT) return rc;
    out->whole_end = out->last.index == r->last;
    return out->damaged ? E_CORRUPT : 0;
}

/* LMDB reports some damage as a plain I/O error, so the pages are checked to distinguish the two. A running master may
 * be writing them, so only what is found twice counts. */
static int check_pages_after_error(const struct check_job *job, struct error *err)
{
    struct error why = {0}, again = {0};
    const struct segment *seg = job->segment;
    if (segment_pages_check(seg->path, seg->name, &why) != E_CORRUPT ||
        segment_pages_check(seg->path, seg->name, &again) != E_CORRUPT ||
        strcmp(why.text, again.text) != 0)
        return error_wrap(err, E_IO, "%s", seg->name);
    if (err) *err = why;
    return E_CORRUPT;
}

int check_disk(const struct segment *seg, int found, struct error *err)
{
    enum { STEP = 1 << 20 };
    if (found != E_CORRUPT) return found;
    int fd = open(seg->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return files_errno(err, "open", seg->name);
    mem_auto char *bytes = mem_alloc(STEP);
    off_t at = 0;
    for (ssize_t n; (n = pread(fd, bytes, STEP, at)) != 0; at += n > 0 ? n : 0) {
        if (n > 0 || errno == EINTR) continue;
        found = files_errno(err, "read", seg->name);
        break;
    }
    close(fd);
    return found;
}

/* Checks the records of `seg`, which the caller has opened for this check alone. */
static int check_opened(const struct check_job *job, struct segment *seg, struct check_result *out,
                        struct error *err)
{
    struct reader r = {.seg = seg};
    seg->first = job->segment->first;
    snprintf(seg->name, sizeof seg->name, "%s", job->segment->name);
    int rc = reader_attach(&r, err);
    if (!rc && r.base.index + 1 != seg->first)
        rc = error_set(err, E_CORRUPT, "%s: its first entry is %" PRIu64, seg->name,
                       r.base.index + 1);
    out->base = r.base;
    uint64_t from = rc ? 0 : tail_start(&r, job->tail_bytes);
    if (from >= job->good_first && from <= job->good_last) from = job->good_last + 1;
    if (!rc) rc = check_records(&r, from, job->accepted, out, err);
    reader_detach(&r);
    return rc;
}

static int check_through_lmdb(const struct check_job *job, bool lock, struct check_result *out,
                              struct error *err)
{
    const char *path = job->segment->path, *name = job->segment->name;
    struct segment seg = {0};
    *out = (struct check_result){0};
    /* Without a writer the file does not grow, and LMDB enlarges a map that is too small for it. */
    int rc = segment_env_open(path, MDB_RDONLY | (lock ? 0 : MDB_NOLOCK),
                              lock ? SEGMENT_ROOM : 1 << 20, &seg.env, err);
    if (rc == E_NOTFOUND && files_exists(path))
        return error_set(err, E_CORRUPT, "%s: the file is empty", name);
    if (rc == E_IO && !job->at_rest) return check_pages_after_error(job, err);
    if (rc) return error_wrap(err, rc, "%s", name);
    rc = check_opened(job, &seg, out, err);
    segment_env_close(seg.env);
    return rc;
}

int check_unlocked(const struct check_job *job, struct check_result *out, struct error *err)
{
    return check_through_lmdb(job, false, out, err);
}

static int check_compressed(const struct check_job *job, struct block_file *blocks,
                            struct check_result *out, struct error *err)
{
    struct segment seg = {.blocks = blocks};
    *out = (struct check_result){0};
    int rc = check_opened(job, &seg, out, err);
    if (!rc && job->tail_bytes == UINT64_MAX) rc = block_file_check(blocks, err);
    block_file_close(blocks);
    return rc;
}

int check_segment_boundary(const struct segment *newer, const struct record_base *end,
                           const struct record_base *base, struct error *err)
{
    if (end->index == base->index && end->term == base->term &&
        digest_equal(&end->chain, &base->chain))
        return 0;
    if (end->index != base->index)
        return error_set(err, E_CORRUPT,
                         "%s: begins after entry %" PRIu64
                         ", but the segment before it ends with %" PRIu64,
                         newer->name, base->index, end->index);
    return error_set(err, E_CORRUPT, "%s: does not continue the hash chain of the previous segment",
                     newer->name);
}

struct probe_answer {
    int rc;
    struct check_result result;
    struct error err;
};

/* The signals with which a damaged page can end its reader. Any other one, such as SIGKILL from the kernel when memory
 * runs out, says nothing about the file. */
static const int crash_signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGFPE, SIGILL};

static bool probe_crashed(int status)
{
    for (size_t i = 0; WIFSIGNALED(status) && i < COUNT_OF(crash_signals); i++)
        if (WTERMSIG(status) == crash_signals[i]) return true;
    return false;
}

/* A failed allocation aborts the process too, which must not look like a crash. */
static void probe_on_abort(int number)
{
    (void)number;
    /* NOLINTNEXTLINE(bugprone-signal-handler): abort raises the signal synchronously. */
    if (errno == ENOMEM) _exit(ENOMEM);
}

static void probe_child(struct store *s, probe_fn *fn, const void *ctx,
                        const struct check_result *in, int out)
{
    for (size_t i = 0; i < COUNT_OF(crash_signals); i++) signal(crash_signals[i], SIG_DFL);
    signal(SIGABRT, probe_on_abort);
    signal(SIGXFSZ, SIG_IGN);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    /* The child must not keep the directory locked after the master stops. */
    if (s->lock_fd > 0) close(s->lock_fd);
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    /* Discard LMDB's message. The parent reports the signal. */
    if (null >= 0) dup2(null, STDERR_FILENO);
    struct probe_answer a = {.result = *in};
    errno = 0;
    a.rc = fn(s, ctx, &a.result, &a.err);
    ssize_t n = write(out, &a, sizeof a);
    _exit(n == sizeof a ? 0 : 1);
}

/* Returns whether the child has answered. */
static bool probe_read(int fd, pid_t child, struct probe_answer *a, int *status)
{
    size_t have = 0;
    while (have < sizeof *a) {
        ssize_t n = read(fd, (char *)a + have, sizeof *a - have);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) break;
        have += (size_t)n;
    }
    while (waitpid(child, status, 0) < 0 && errno == EINTR) continue;
    return have == sizeof *a;
}

static int probe_explain_end(const char *name, int status, struct error *err)
{
    if (probe_crashed(status))
        return error_set(err, E_CORRUPT, "%s: unreadable: LMDB crashed with signal %d", name,
                         WTERMSIG(status));
    if (WIFSIGNALED(status))
        return error_set(err, E_IO, "the process that checks %s was killed with signal %d", name,
                         WTERMSIG(status));
    return error_set(err, E_IO, "the process that checks %s %s", name,
                     WEXITSTATUS(status) == ENOMEM ? "ran out of memory"
                                                   : "ended without a result");
}

int store_probe_run(struct store *s, const char *name, probe_fn *fn, const void *ctx,
                    struct check_result *out, struct error *err)
{
    int pipes[2], status = 0;
    if (s->no_fork) return fn(s, ctx, out, err);
    if (pipe2(pipes, O_CLOEXEC)) return files_errno(err, "start the process that checks", name);
    /* Otherwise ThreadSanitizer's _exit would print the child's copy of the buffer. */
    fflush(stdout);
    pid_t child = fork();
    if (child == 0) probe_child(s, fn, ctx, out, pipes[1]);
    int rc = child < 0 ? files_errno(err, "start the process that checks", name) : 0;
    close(pipes[1]);
    struct probe_answer a = {0};
    if (!rc && !probe_read(pipes[0], child, &a, &status)) rc = probe_explain_end(name, status, err);
    close(pipes[0]);
    if (rc) return rc;
    *out = a.result;
    if (a.rc && err) *err = a.err;
    return a.rc;
}

static int check_file(struct store *s, const struct check_job *job, struct check_result *out,
                      struct error *err)
{
    const struct segment *seg = job->segment;
    struct block_file *blocks = NULL;
    int rc = block_file_open(seg->path, seg->name, &blocks, err);
    if (blocks) return check_compressed(job, blocks, out, err);
    if (!rc && job->at_rest) rc = segment_pages_check(seg->path, seg->name, err);
    if (rc) return rc;
    /* A writer that does not sync or fork checks in its own process, between its writes. It may have the segment open,
     * and closing a second environment on the same lock file makes LMDB 0.9.26 and later destroy its mutexes. */
    rc = check_through_lmdb(job, !s || s->read_only || !(s->no_sync || s->no_fork), out, err);
    if ((rc == E_DENIED || rc == E_FULL) && store_is_stopped(s))
        rc = check_through_lmdb(job, false, out, err);
    return rc;
}

/* The check opens the file several times, so it is repeated if a running master has replaced the file meanwhile. */
int check_segment(struct store *s, const void *ctx, struct check_result *out, struct error *err)
{
    const struct check_job *job = ctx;
    const char *path = job->segment->path;
    for (;;) {
        struct stat before, after;
        bool existed = stat(path, &before) == 0;
        int rc = check_file(s, job, out, err);
        if (!rc || !existed || stat(path, &after) || before.st_ino == after.st_ino) return rc;
    }
}

/* The records were checked when the file was loaded, so only the hash chain and the gaps remain. */
int check_wal(struct store *s, struct check_result *out, struct error *err)
{
    struct check_result result = {0};
    struct wal_view *wal = NULL;
    struct reader r;
    int rc = wal_view_hold(s, UINT64_MAX, &wal, err);
    wal_view_release(wal);
    if (rc || !wal || (rc = reader_begin(s, UINT64_MAX, &r, err))) return rc;
    if (r.wal) rc = reader_point(&r, r.segment_last, &result.last, err);
    for (uint64_t index = r.segment_last + 1; !rc && index <= r.last; index++) {
        struct record record;
        struct digest previous;
        if ((rc = reader_get(&r, index, &record, &previous, err))) break;
        if (!digest_equal(&previous, &result.last.chain))
            rc = error_set(err, E_CORRUPT,
                           "wal: entry %" PRIu64 ": does not continue the hash chain", index);
        result.last =
            (struct record_base){.index = index, .chain = record_chain(&previous, &record)};
        result.records++;
    }
    reader_end(&r);
    if (out) *out = result;
    return rc;
}

int check_agreement(const struct store *s, uint64_t committed, uint64_t term, struct error *err)
{
    const struct log_bounds *b = &s->bounds;
    if (term < b->last_term)
        return error_set(err, E_CORRUPT,
                         "slots: the term is %" PRIu64 ", but the log has entries of term %" PRIu64,
                         term, b->last_term);
    if (committed > b->last_index) {
        store_mark(STORE_MARK_log_shortened);
        return error_set(err, E_CORRUPT,
                         "log: ends at entry %" PRIu64 ", but entry %" PRIu64 " was committed",
                         b->last_index, committed);
    }
    return 0;
}
