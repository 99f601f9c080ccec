/* The thread that writes the log, simulated in virtual time over the real store. A job is written
 * at one instant and answered later. A crash before the write loses it; a crash between write and
 * answer leaves an entry on the disk that the core does not know about. */
#include "disk/medium.h"

#include "base/trace.h"
#include "store/store_internal.h"

enum { DISK_RETRY_US = 50 * MS };

struct committer_answer {
    struct list link;
    struct sim_committer *disk;
    struct disk_job *job;
    int status;
};

static void committer_next(struct sim_committer *d);

struct committer_job {
    struct list link;
    struct disk_job *job;
};

static int committer_write(struct sim_committer *d, struct disk_job *job, struct error *err)
{
    switch (job->type) {
    case DISK_APPEND:
        return store_append(d->disk.store, job->records, job->count, err);
    case DISK_TRUNCATE:
        return store_truncate(d->disk.store, job->index, err);
    case DISK_RESET:
        return store_reset(d->disk.store, job->index, job->term, &job->chain, err);
    case DISK_CALL:
        return job->call(job, d->disk.store);
    }
    return E_INVALID;
}

/* As in src/store/lifecycle/committer.c: if the disk is full, the ballast file is deleted, and
 * then the write is tried again later. Any other error stops the process. */
static bool committer_try(struct sim_committer *d, struct disk_job *job, int *status)
{
    struct error err = {0};
    *status = committer_write(d, job, &err);
    if (*status == 0 || job->type == DISK_CALL) return true;
    if (*status != E_FULL) trace_fatal("store", "cannot write the log: %s", err.text);
    sim_log(d->process->m->sim, "%s: %s", d->process->m->name, err.text);
    if (space_ballast_release(d->disk.store)) return committer_try(d, job, status);
    return false;
}

static void committer_answered(void *arg)
{
    struct committer_answer *a = arg;
    struct master_process *proc = a->disk->process;
    list_remove(&a->link);
    a->job->done(a->job, a->status);
    mem_free(a);
    process_wake(proc);
}

static void committer_resume(void *arg)
{
    struct sim_committer *d = arg;
    d->busy = false;
    committer_next(d);
}

static void committer_done(void *arg);

static void committer_run(struct sim_committer *d)
{
    struct sim *s = d->process->m->sim;
    if (d->stuck_until > s->now_us) {
        sim_after(s, d->process, d->stuck_until - s->now_us, committer_done, d);
        return;
    }
    struct committer_job *w = container_of(d->jobs.next, struct committer_job, link);
    int status;
    if (!committer_try(d, w->job, &status)) {
        sim_after(s, d->process, DISK_RETRY_US, committer_done, d);
        return;
    }
    struct committer_answer *a = mem_new(struct committer_answer);
    *a = (struct committer_answer){.disk = d, .job = w->job, .status = status};
    list_push(&d->answers, &a->link);
    list_remove(&w->link);
    mem_free(w);
    if (d->disk.store->ballast_spent && d->process->m->medium->free_bytes > MEDIUM_FREE_BYTES / 2)
        space_ballast_fill(d->disk.store);
    sim_after(s, d->process, 1 + random_below(s, 50), committer_answered, a);
    if (s->synced_us)
        sim_after(s, d->process, 0, committer_resume, d);
    else
        committer_resume(d);
}

static void committer_done(void *arg)
{
    struct sim_committer *d = arg;
    committer_run(d);
    d->process->m->sim->synced_us = 0; /* The core thread has not waited. */
}

static void committer_next(struct sim_committer *d)
{
    struct sim *s = d->process->m->sim;
    if (d->busy || list_empty(&d->jobs)) return;
    d->busy = true;
    d->busy_since = s->now_us;
    const struct profile *p = &s->profile;
    uint64_t us = s->faults_over ? 200 : random_between(s, p->disk_min, p->disk_max);
    sim_after(s, d->process, us, committer_done, d);
}

static void committer_submit(struct disk *disk, struct disk_job *job)
{
    struct sim_committer *d = container_of(disk, struct sim_committer, disk);
    struct committer_job *w = mem_new(struct committer_job);
    w->job = job;
    list_push(&d->jobs, &w->link);
    committer_next(d);
}

static uint64_t committer_stuck_ms(struct disk *disk)
{
    struct sim_committer *d = container_of(disk, struct sim_committer, disk);
    return d->busy ? (d->process->m->sim->now_us - d->busy_since) / MS : 0;
}

void sim_committer_init(struct sim_committer *d, struct master_process *proc)
{
    *d = (struct sim_committer){.process = proc};
    d->disk = (struct disk){committer_submit, committer_stuck_ms, proc->store};
    list_init(&d->jobs);
    list_init(&d->answers);
}

/* Writes all submitted jobs, except the first one that finds the disk full, and all after it. With
 * `answers`, the written jobs are answered; the others never are, because the process ends. */
bool sim_committer_drain(struct sim_committer *d, bool answers)
{
    bool all = true;
    for (struct list *link; answers && (link = list_shift(&d->answers)) != NULL;) {
        struct committer_answer *a = container_of(link, struct committer_answer, link);
        a->job->done(a->job, a->status);
    }
    for (struct list *link; (link = list_shift(&d->jobs)) != NULL;) {
        struct committer_job *w = container_of(link, struct committer_job, link);
        int status = 0;
        all = all && committer_try(d, w->job, &status);
        if (answers && all) w->job->done(w->job, status);
        mem_free(w);
    }
    return all;
}
