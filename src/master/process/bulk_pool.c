#include "master/process/bulk_pool.h"

#include "base/activity.h"
#include "base/mem.h"
#include "base/wipe.h"

#define POOL_THREADS "6"
enum { POOL_JOBS_MAX = 4 };

struct pooled {
    uv_work_t work;
    struct list link;
    struct bulk_pool *pool;
    struct bulk_job *job;
};

static void pool_continue(struct bulk_pool *pool);

static void pooled_work(uv_work_t *work)
{
    struct pooled *p = container_of(work, struct pooled, work);
    p->job->work(p->job);
    wipe_stack();
}

static void pooled_done(uv_work_t *work, int canceled)
{
    ACTIVITY("job", "bulk-results");
    struct pooled *p = container_of(work, struct pooled, work);
    p->pool->running--;
    pool_continue(p->pool);
    if (p->pool->core) core_note_input(p->pool->core);
    p->job->done(p->job, canceled ? E_CLOSED : 0);
    mem_free(p);
}

static void pool_continue(struct bulk_pool *pool)
{
    if (pool->running == POOL_JOBS_MAX || list_empty(&pool->waiting)) return;
    struct pooled *p = container_of(list_shift(&pool->waiting), struct pooled, link);
    pool->running++;
    uv_queue_work(pool->loop, &p->work, pooled_work, pooled_done);
}

static void pool_submit(struct bulk *b, struct bulk_job *job)
{
    struct pooled *p = mem_new(struct pooled);
    p->pool = container_of(b, struct bulk_pool, bulk);
    p->job = job;
    list_push(&p->pool->waiting, &p->link);
    pool_continue(p->pool);
}

void bulk_pool_init(struct bulk_pool *pool, uv_loop_t *loop)
{
    (void)setenv("UV_THREADPOOL_SIZE", POOL_THREADS, 0);
    *pool = (struct bulk_pool){.bulk.submit = pool_submit, .loop = loop};
    list_init(&pool->waiting);
}
