#include "store/lifecycle/committer.h"

#include "store/log/record.h"
#include "store/store_internal.h"

#include "base/background.h"
#include "base/clock.h"
#include "base/trace.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <time.h>

enum {
    COMMIT_BYTES = 32 << 20,
    COMMIT_JOBS = 4096,
    RETRY_MS = 50,
    TRACE_MS = 1000,
    BALLAST_MS = 10000
};

struct committer {
    struct disk disk;
    struct inbox *home;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct inbox_task *head, **tail; /* The queue of jobs that the thread has not taken yet. */
    bool stopping;
    /* When the oldest unfinished job was submitted, or 0 if there is none. */
    uint64_t busy_since_ms;
    /* Only the committer thread uses the remaining fields. */
    bool gave_up; /* The disk was full during shutdown, so all later jobs fail with E_CLOSED. */
    struct record *merged;
    size_t merged_cap;
    uint64_t traced_ms, ballast_ms;
};

static struct disk_job *job_of(struct inbox_task *task)
{
    return container_of(task, struct disk_job, task);
}

/* Returns the monotonic time plus 1 ms. The result is never 0, which the timestamp fields use for "not set". */
static uint64_t committer_now_ms(void)
{
    return clock_now_ms() + 1;
}

static void committer_done(struct inbox_task *task)
{
    struct disk_job *job = job_of(task);
    job->done(job, job->status);
}

static void committer_submit(struct disk *d, struct disk_job *job)
{
    struct committer *c = container_of(d, struct committer, disk);
    job->task.next = NULL;
    job->task.run = committer_done;
    job->submitted_ms = committer_now_ms();
    pthread_mutex_lock(&c->lock);
    *c->tail = &job->task;
    c->tail = &job->task.next;
    if (!c->busy_since_ms) c->busy_since_ms = job->submitted_ms;
    pthread_mutex_unlock(&c->lock);
    /* A thread that is woken while the lock is held would have to sleep again. */
    pthread_cond_signal(&c->changed);
}

static uint64_t committer_stuck_ms(struct disk *d)
{
    struct committer *c = container_of(d, struct committer, disk);
    pthread_mutex_lock(&c->lock);
    uint64_t since = c->busy_since_ms;
    pthread_mutex_unlock(&c->lock);
    return since ? committer_now_ms() - since : 0;
}

static bool committer_is_stopping(struct committer *c)
{
    pthread_mutex_lock(&c->lock);
    bool stopping = c->stopping;
    pthread_mutex_unlock(&c->lock);
    return stopping;
}

/* Dequeues the first job. If that is an append, the following appends that fit into the same commit are dequeued
 * too. */
static struct inbox_task *committer_take(struct committer *c)
{
    pthread_mutex_lock(&c->lock);
    while (!c->head && !c->stopping) pthread_cond_wait(&c->changed, &c->lock);
    struct inbox_task *first = c->head, *last = first;
    size_t bytes = 0, jobs = 0;
    for (struct inbox_task *n = first; n; n = n->next) {
        struct disk_job *job = job_of(n);
        if (n != first && (job->type != DISK_APPEND || job_of(first)->type != DISK_APPEND)) break;
        for (size_t i = 0; job->type == DISK_APPEND && i < job->count; i++)
            bytes += record_size(&job->records[i]);
        if (n != first && (bytes > COMMIT_BYTES || ++jobs >= COMMIT_JOBS)) break;
        last = n;
    }
    if (first) {
        c->head = last->next;
        if (!c->head) c->tail = &c->head;
        last->next = NULL;
    }
    pthread_mutex_unlock(&c->lock);
    return first;
}

static int committer_append(struct committer *c, struct inbox_task *jobs, struct error *err)
{
    if (!jobs->next)
        return store_append(c->disk.store, job_of(jobs)->records, job_of(jobs)->count, err);
    size_t n = 0;
    for (struct inbox_task *it = jobs; it; it = it->next) n += job_of(it)->count;
    if (n > c->merged_cap)
        c->merged = mem_resize(c->merged, (c->merged_cap = n * 2) * sizeof *c->merged);
    n = 0;
    for (struct inbox_task *it = jobs; it; it = it->next) {
        struct disk_job *job = job_of(it);
        assert(job->type == DISK_APPEND && n + job->count <= c->merged_cap);
        if (job->count) memcpy(&c->merged[n], job->records, job->count * sizeof *c->merged);
        n += job->count;
    }
    return store_append(c->disk.store, c->merged, n, err);
}

static int committer_try(struct committer *c, struct inbox_task *jobs, struct error *err)
{
    struct store *s = c->disk.store;
    struct disk_job *job = job_of(jobs);
    switch (job->type) {
    case DISK_APPEND:
        return committer_append(c, jobs, err);
    case DISK_TRUNCATE:
        return store_truncate(s, job->index, err);
    case DISK_RESET:
        return store_reset(s, job->index, job->term, &job->chain, err);
    case DISK_CALL:
        return job->call(job, s);
    }
    return E_INVALID;
}

/* Handles a full disk. The first attempt deletes the ballast, and later attempts wait for the operator to free
 * space. */
static void committer_full(struct committer *c, const struct error *err)
{
    if (space_ballast_release(c->disk.store)) {
        trace_warn("store", "%s; deleted the reserve file 'ballast' to free space", err->text);
        return;
    }
    uint64_t now = committer_now_ms();
    if (now - c->traced_ms >= TRACE_MS) {
        c->traced_ms = now;
        trace_error("store", "%s; trying again until there is space (waiting for %" PRIu64 " ms)",
                    err->text, committer_stuck_ms(&c->disk));
    }
    nanosleep(&(struct timespec){.tv_nsec = RETRY_MS * 1000000L}, NULL);
}

static int committer_run(struct committer *c, struct inbox_task *jobs)
{
    struct error err = {0};
    for (;;) {
        int rc = committer_try(c, jobs, &err);
        if (job_of(jobs)->type == DISK_CALL || rc == 0) return rc;
        if (rc != E_FULL) trace_fatal("store", "cannot write the log: %s", err.text);
        if (committer_is_stopping(c)) {
            c->gave_up = true;
            return E_CLOSED;
        }
        committer_full(c, &err);
    }
}

static void committer_answer(struct committer *c, struct inbox_task *jobs, int status)
{
    /* libraft cannot handle a failed write, so only a shutdown may fail one. */
    assert(!status || job_of(jobs)->type == DISK_CALL || (status == E_CLOSED && c->gave_up));
    pthread_mutex_lock(&c->lock);
    c->busy_since_ms = c->head ? job_of(c->head)->submitted_ms : 0;
    pthread_mutex_unlock(&c->lock);
    while (jobs) {
        /* The job must not be accessed after it is posted. */
        struct inbox_task *next = jobs->next;
        job_of(jobs)->status = status;
        inbox_post(c->home, jobs);
        jobs = next;
    }
}

static void committer_refill(struct committer *c)
{
    uint64_t now = committer_now_ms();
    if (!c->disk.store->ballast_spent || now - c->ballast_ms < BALLAST_MS) return;
    c->ballast_ms = now;
    space_ballast_fill(c->disk.store);
}

/* Once a job could not be written, no later job is written, because the log must not have gaps. */
static void *committer_main(void *arg)
{
    struct committer *c = arg;
    pthread_setname_np(pthread_self(), "logship-commit");
    for (struct inbox_task *jobs; (jobs = committer_take(c));) {
        /* A commit that waits for disk space or a lock notes no further writes, so the work that frees it speeds up. */
        background_note_write();
        int status = c->gave_up ? E_CLOSED : committer_run(c, jobs);
        committer_answer(c, jobs, status);
        if (!c->disk.store->no_sync) committer_refill(c);
    }
    struct error err = {0};
    if (store_remove_wal(c->disk.store, &err))
        trace_info("store", "keeping the write-ahead log for the next start: %s", err.text);
    return NULL;
}

struct disk *committer_start(struct store *s, struct inbox *home)
{
    struct committer *c = mem_new(struct committer);
    c->disk = (struct disk){committer_submit, committer_stuck_ms, s};
    c->home = home;
    c->tail = &c->head;
    c->ballast_ms = committer_now_ms();
    pthread_mutex_init(&c->lock, NULL);
    pthread_cond_init(&c->changed, NULL);
    if (pthread_create(&c->thread, NULL, committer_main, c))
        trace_fatal("store", "cannot start the commit thread");
    return &c->disk;
}

void committer_stop(struct disk *d)
{
    if (!d) return;
    struct committer *c = container_of(d, struct committer, disk);
    pthread_mutex_lock(&c->lock);
    c->stopping = true;
    pthread_cond_signal(&c->changed);
    pthread_mutex_unlock(&c->lock);
    pthread_join(c->thread, NULL);
    assert(!c->head);
    pthread_cond_destroy(&c->changed);
    pthread_mutex_destroy(&c->lock);
    mem_free(c->merged);
    mem_free(c);
}
