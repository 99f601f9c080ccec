/* Which jobs share a commit, and what the committer does while the disk is full. */
#include "store/small_log.h"

#include "base/clock.h"
#include "base/histogram.h"
#include "store/lifecycle/committer.h"

#include <semaphore.h>

static struct disk *disk;
static struct inbox home;
static struct disk_job jobs[4100];
static size_t submitted, answered;
static sem_t entered, may_leave;

static void count_answer(struct disk_job *job, int status)
{
    assert_ptr_equal(job, &jobs[answered++]);
    assert_int_equal(status, job->status);
}

static void submit(struct disk_job job)
{
    job.done = count_answer;
    job.task.next = &jobs[0].task; /* A job that is used again still has its old link. */
    job.status = E_UNKNOWN;
    jobs[submitted] = job;
    disk->submit(disk, &jobs[submitted++]);
}

static void submit_entry(uint64_t index)
{
    submit((struct disk_job){
        .type = DISK_APPEND, .records = (struct record *)&link_of(index)->record, .count = 1});
}

static int pause_thread(struct disk_job *job, struct store *s)
{
    char name[16];
    (void)job, (void)s;
    sem_post(&entered);
    sem_wait(&may_leave);
    pthread_getname_np(pthread_self(), name, sizeof name);
    return strcmp(name, "logship-commit") ? E_INVALID : E_FULL;
}

/* Starts a committer that is busy with a call, so that the next jobs queue up. */
static void start_paused(struct scratch *t)
{
    submitted = answered = 0;
    sem_init(&entered, 0, 0);
    sem_init(&may_leave, 0, 0);
    inbox_init(&home, NULL, NULL);
    disk = committer_start(t->store, &home);
    submit((struct disk_job){.type = DISK_CALL, .call = pause_thread});
    sem_wait(&entered);
}

static void run_queue(void)
{
    submit((struct disk_job){.type = DISK_CALL, .call = pause_thread});
    sem_post(&may_leave);
    sem_wait(&entered);
}

static void stop(void)
{
    sem_post(&may_leave);
    committer_stop(disk);
    inbox_drain(&home);
    inbox_close(&home);
    assert_int_equal(answered, submitted);
    assert_int_equal(jobs[0].status, E_FULL);
}

static void only_adjacent_appends_share_a_commit(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    start_paused(t);
    for (uint64_t i = 1; i <= 3; i++) submit_entry(i);
    submit((struct disk_job){.type = DISK_TRUNCATE, .index = 3});
    for (uint64_t i = 3; i <= 10; i++) submit_entry(i);
    stop();
    committer_stop(NULL);
    expect_log(t, 1, 10);
    assert_int_equal(histogram_count(store_commit_times(t->store)), 2);
}

static void a_commit_has_at_most_4096_jobs(void **state)
{
    struct scratch *t = *state;
    for (size_t count = 4096; count <= 4097; count++) {
        empty_log(t);
        start_paused(t);
        submit_entry(1);
        while (submitted < count) submit((struct disk_job){.type = DISK_APPEND});
        submit_entry(2);
        stop();
        assert_int_equal(histogram_count(store_commit_times(t->store)), count - 4095);
    }
}

static void the_oldest_unfinished_job_tells_how_long_the_disk_is_stuck(void **state)
{
    struct scratch *t = *state;
    empty_log(t);
    uint64_t began = clock_now_ms();
    start_paused(t);
    for (int i = 0; i < 2; i++) {
        usleep(3000);
        submit_entry(i + 1);
        const uint64_t stuck = disk->stuck_ms(disk);
        assert_in_range(stuck, 2, clock_now_ms() - began);
        began = clock_now_ms();
        run_queue();
    }
    stop();
}

static void a_full_disk_costs_the_ballast_and_a_shutdown_ends_the_wait(void **state)
{
    struct scratch *t = *state;
    t->options.no_sync = false;
    empty_log(t);
    start_paused(t);
    for (uint64_t i = 1; i <= 2; i++) {
        fail_once("mdb_txn_commit *", ENOSPC);
        submit_entry(i);
        uint64_t released = store_marked(STORE_MARK_ballast_released), began = clock_now_ms();
        run_queue();
        if (i == 1) assert_int_equal(store_marked(STORE_MARK_ballast_released), released + 1);
        if (released == store_marked(STORE_MARK_ballast_released))
            assert_true(clock_now_ms() - began >= 49);
    }
    fail_always("mdb_txn_commit *01.mdb", ENOSPC);
    submit_entry(3);
    submit((struct disk_job){.type = DISK_RESET, .index = 9});
    stop();
    assert_int_equal(jobs[submitted - 2].status, E_CLOSED);
    assert_int_equal(jobs[submitted - 1].status, E_CLOSED);
    expect_log(t, 1, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(only_adjacent_appends_share_a_commit),
        small_story(a_commit_has_at_most_4096_jobs),
        small_story(the_oldest_unfinished_job_tells_how_long_the_disk_is_stuck),
        small_story(a_full_disk_costs_the_ballast_and_a_shutdown_ends_the_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
