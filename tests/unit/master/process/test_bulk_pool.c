/* The core's long jobs leave threads for the API. */
#include "master/process/bulk_pool.h"

#include "base/clock.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { JOBS = 10 };
static sem_t released;
static atomic_uint timed_out;
static unsigned finished;

static void long_job(struct bulk_job *job)
{
    (void)job;
    struct timespec deadline = clock_deadline(30000);
    timed_out += sem_clockwait(&released, CLOCK_MONOTONIC, &deadline) != 0;
}

static void long_job_done(struct bulk_job *job, int status)
{
    (void)job;
    finished += status == 0;
}

static void release_jobs(uv_work_t *work)
{
    (void)work;
    for (unsigned i = 0; i < JOBS; i++) sem_post(&released);
}

static void a_request_does_not_wait_behind_long_jobs(void **state)
{
    (void)state;
    uv_loop_t loop;
    uv_work_t request;
    struct bulk_pool pool;
    struct bulk_job job = {long_job, long_job_done};
    sem_init(&released, 0, 0);
    uv_loop_init(&loop);
    bulk_pool_init(&pool, &loop);
    for (unsigned i = 0; i < JOBS; i++) pool.bulk.submit(&pool.bulk, &job);
    uv_queue_work(&loop, &request, release_jobs, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(timed_out, 0);
    assert_int_equal(finished, JOBS);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_request_does_not_wait_behind_long_jobs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
