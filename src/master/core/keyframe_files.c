#include "master/core/keyframe_files.h"

#include "base/mem.h"
#include "store/keyframe/large_keyframe.h"

enum { KEYFRAMES_KEPT = 3, KEYFRAME_SPACING = 1000000 };

struct verify_job {
    struct bulk_job bulk;
    struct verification *verification;
};

static void verify_job_work(struct bulk_job *bulk)
{
    verification_run(container_of(bulk, struct verify_job, bulk)->verification);
}

static void verify_job_done(struct bulk_job *bulk, int status)
{
    (void)status;
    struct verify_job *job = container_of(bulk, struct verify_job, bulk);
    verification_done(job->verification);
    mem_free(job);
}

void keyframe_files_verify(void *ctx, struct verification *v)
{
    struct bulk *bulk = ctx;
    struct verify_job *job = mem_new(struct verify_job);
    *job = (struct verify_job){{verify_job_work, verify_job_done}, v};
    bulk->submit(bulk, &job->bulk);
}

struct release_job {
    struct bulk_job bulk;
    struct buf held;
};

static void release_job_work(struct bulk_job *bulk)
{
    large_keyframes_release(&container_of(bulk, struct release_job, bulk)->held);
}

static void release_job_done(struct bulk_job *bulk, int status)
{
    if (status) release_job_work(bulk);
    mem_free(container_of(bulk, struct release_job, bulk));
}

void keyframe_files_prune(struct store *store, struct bulk *bulk)
{
    struct buf held = BUF_INIT;
    large_keyframes_prune(store, KEYFRAMES_KEPT, KEYFRAME_SPACING, &held, NULL);
    if (!held.len) return;
    struct release_job *job = mem_new(struct release_job);
    *job = (struct release_job){{release_job_work, release_job_done}, held};
    bulk->submit(bulk, &job->bulk);
}
