/* The blocks of large keyframes are freed by a bulk job. */
#include "store/scratch.h"

#include "master/core/keyframe_files.h"
#include "store/keyframe/large_keyframe.h"

#include <glob.h>

struct one_job {
    struct bulk bulk;
    struct bulk_job *job;
};

static void keep_job(struct bulk *bulk, struct bulk_job *job)
{
    container_of(bulk, struct one_job, bulk)->job = job;
}

static void write_keyframe(struct scratch *t, uint64_t revision, size_t bytes)
{
    static const char record[1 << 16];
    const struct keyframe_meta meta = {
        .revision = revision, .index = revision, .configuration = STR("c")};
    struct keyframe_writer *w;
    assert_ok(t, keyframe_create(t->store, &meta, &w, &t->err));
    for (size_t n = 0; n < bytes; n += sizeof record)
        assert_ok(t, keyframe_add(w, (struct str){record, sizeof record}, &t->err));
    assert_ok(t, keyframe_finish(w, &t->err));
}

static size_t count_descriptors(void)
{
    glob_t found;
    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &found), 0);
    size_t n = found.gl_pathc;
    globfree(&found);
    return n;
}

static void only_a_large_keyframe_is_held_until_a_bulk_job_has_run(void **state)
{
    struct scratch *t = *state;
    scratch_open(t);
    struct one_job pool = {.bulk.submit = keep_job};
    for (uint64_t i = 1; i <= 4; i++) write_keyframe(t, i, i == 2 ? LARGE_KEYFRAME_BYTES : 1);
    size_t before = count_descriptors();
    keyframe_files_prune(t->store, &pool.bulk);
    assert_null(pool.job);
    write_keyframe(t, 5, 1);
    keyframe_files_prune(t->store, &pool.bulk);
    assert_int_equal(scratch_count(t, "keyframes", ".mdb"), 3);
    assert_int_equal(count_descriptors(), before + 1);
    pool.job->work(pool.job);
    assert_int_equal(count_descriptors(), before);
    pool.job->done(pool.job, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(only_a_large_keyframe_is_held_until_a_bulk_job_has_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
