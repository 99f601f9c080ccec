/* Indexed jobs: each index is completed once. */
#include "actors/controllers/job/index_ranges.h"
#include "actors/job_fixture.h"

#define INDEXED "'completionMode':'Indexed',"

static void each_index_has_its_pod(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", INDEXED "'completions':12,'parallelism':12,");
    assert_int_equal(fixture_count_pods(s, NULL, true), 12);
    struct object *pod = job_pod_of(s, "11");
    struct mp container = mp_at(doc_path(pod->body, "spec.containers"), 0);
    struct mp variable = mp_at(mp_get(container, "env"), 0);
    assert_true(mp_is(mp_get(object_labels(pod), JOB_INDEX), "11"));
    assert_true(mp_is(doc_path(pod->body, "spec.hostname"), "j-11"));
    assert_true(str_starts(object_name(pod), "j-11-"));
    assert_int_equal(object_name(pod).n, 10);
    assert_true(mp_is(mp_get(variable, "name"), "JOB_COMPLETION_INDEX"));
    assert_true(mp_is(mp_path(variable, "valueFrom.fieldRef.fieldPath"),
                      "metadata.labels['" JOB_INDEX "']"));
    static const char *const done[] = {"0", "2", "3", "4", "7", "8", "11"};
    for (unsigned i = 0; i < 7; i++) job_end_pod(s, job_pod_of(s, done[i]), 0);
    fixture_advance(s, 500);
    assert_string_equal(job_text(s, "completedIndexes"), "0,2-4,7,8,11");
    assert_int_equal(job_count(s, "succeeded"), 7);
    assert_int_equal(job_end_all(s, 0), 5);
    fixture_advance(s, 500);
    assert_string_equal(job_text(s, "completedIndexes"), "0-11");
    job_assert_complete(s);
    fixture_close(s);
}

static void a_failed_index_gets_another_pod(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", INDEXED "'completions':5,'parallelism':2,");
    assert_non_null(job_pod_of(s, "0"));
    assert_non_null(job_pod_of(s, "1"));
    job_end_pod(s, job_pod_of(s, "0"), 1);
    fixture_advance(s, 12000);
    assert_non_null(job_pod_of(s, "0"));
    assert_null(job_pod_of(s, "2"));
    job_end_all(s, 0);
    fixture_advance(s, 500);
    assert_non_null(job_pod_of(s, "2"));
    assert_non_null(job_pod_of(s, "3"));
    fixture_close(s);
}

/* An index that fails too often does not keep the others from their work. */
static void indexes_can_fail_alone(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", INDEXED "'completions':3,'parallelism':3,'backoffLimitPerIndex':1,");
    assert_int_equal(fixture_edit(s, kind_job, "j", "spec.backoffLimit", "100").http, 200);
    mem_auto char *first = mem_strdup(job_pod_of(s, "1")->id->name);
    job_end_pod(s, job_pod_of(s, "1"), 1);
    fixture_advance(s, 5000);
    assert_null(job_pod_of(s, "1"));
    /* It keeps the number of failures until there is a new pod. */
    assert_true(body_has_finalizer(fixture_get(s, kind_pod, first)->body, JOB_TRACKING));
    assert_string_equal(job_text(s, "failedIndexes"), "");
    fixture_advance(s, 7000);
    assert_false(body_has_finalizer(fixture_get(s, kind_pod, first)->body, JOB_TRACKING));
    struct mp notes = doc_path(job_pod_of(s, "1")->body, "metadata.annotations");
    assert_true(mp_is(mp_get(notes, "batch.kubernetes.io/job-index-failure-count"), "1"));
    job_end_pod(s, job_pod_of(s, "1"), 1);
    fixture_advance(s, 500);
    assert_string_equal(job_text(s, "failedIndexes"), "1");
    assert_string_equal(job_condition(s, "FailureTarget"), "");
    assert_int_equal(job_end_all(s, 0), 2);
    fixture_advance(s, 500);
    assert_string_equal(job_text(s, "completedIndexes"), "0,2");
    job_assert_failed(s, "FailedIndexes: Job has failed indexes");
    fixture_close(s);
}

static void too_many_failed_indexes_end_the_job(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j",
               INDEXED "'completions':5,'parallelism':5,'backoffLimitPerIndex':3,"
                       "'maxFailedIndexes':1,'podFailurePolicy':{'rules':[{'action':'FailIndex',"
                       "'onExitCodes':{'operator':'In','values':[9]}}]},");
    job_end_pod(s, job_pod_of(s, "4"), 9);
    fixture_advance(s, 500);
    assert_string_equal(job_text(s, "failedIndexes"), "4");
    assert_string_equal(job_condition(s, "FailureTarget"), "");
    job_end_pod(s, job_pod_of(s, "0"), 9);
    fixture_advance(s, 1000);
    assert_string_equal(job_text(s, "failedIndexes"), "0,4");
    job_assert_failed(s, "MaxFailedIndexesExceeded: Job has exceeded the specified maximal number "
                         "of failed indexes");
    fixture_close(s);
}

/* The leader of a group may decide for all; the others are stopped, and have not failed. */
static void a_success_policy_ends_the_job(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j",
               INDEXED "'completions':6,'parallelism':6,'successPolicy':{'rules':["
                       "{'succeededIndexes':'0,2-5','succeededCount':2},{'succeededCount':5}]},");
    fixture_run(s, 500);
    job_end_pod(s, job_pod_of(s, "1"), 0);
    job_end_pod(s, job_pod_of(s, "3"), 0);
    fixture_advance(s, 500);
    assert_string_equal(job_condition(s, "SuccessCriteriaMet"), "");
    job_end_pod(s, job_pod_of(s, "5"), 0);
    fixture_run(s, 1000);
    assert_string_equal(job_condition(s, "SuccessCriteriaMet"),
                        "SuccessPolicy: Matched rules at index 0");
    assert_string_equal(job_condition(s, "Complete"), "SuccessPolicy: Matched rules at index 0");
    assert_int_equal(job_count(s, "succeeded"), 3);
    assert_int_equal(job_count(s, "failed"), 0);
    job_assert_released(s);
    fixture_close(s);
}

/* completions and parallelism change together. */
static void an_indexed_job_can_grow_and_shrink(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(s, "j", INDEXED "'completions':4,'parallelism':4,");
    job_end_pod(s, job_pod_of(s, "3"), 0);
    job_end_pod(s, job_pod_of(s, "0"), 0);
    fixture_advance(s, 500);
    for (int size = 2; size <= 6; size += 4) {
        buf_auto struct buf both = BUF_INIT, body = BUF_INIT;
        mp_put_int(&both, size);
        edit_put(&body, doc_root(job_get(s)->body), "spec.completions", buf_str(&both));
        struct doc *smaller = doc_from_buf(&body);
        struct command *c = fixture_command_on(COMMAND_UPDATE, kind_job, "j");
        c->body = edit_doc(smaller, "spec.parallelism", buf_str(&both));
        doc_unref(smaller);
        assert_int_equal(fixture_send(s, c).http, 200);
        fixture_advance(s, 500);
        assert_string_equal(job_text(s, "completedIndexes"), "0");
        assert_int_equal(fixture_count_pods(s, NULL, true), size - 1);
    }
    fixture_close(s);
}

/* --- sets of indexes --- */

static char *text_of(const struct index_ranges *r)
{
    struct buf b = BUF_INIT;
    buf_puts(&b, "");
    index_ranges_put(r, &b);
    return buf_detach(&b);
}

static void ranges_are_written_as_kubernetes_does(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"", ""},        {"1,2", "1,2"},       {"1,2,3", "1-3"}, {"0-1,2,5-5", "0-2,5"},
        {"7-99", "7-9"}, {"x,4,3,-,6", "4,6"}, {"5-3,8", "8"},   {"1--2,3-4-5,9", "9"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        index_ranges_auto r = index_ranges_parse(str_of(cases[i][0]), 10);
        mem_auto char *text = text_of(&r);
        assert_string_equal(text, cases[i][1]);
    }
}

/* Against plain arrays of truth values. */
static void random_sets_behave(void **state)
{
    (void)state;
    enum { SIZE = 64 };
    uint64_t seed = 5;
    for (int round = 0; round < 300; round++) {
        bool in[2][SIZE] = {{0}};
        struct index_ranges sets[2] = {{0}};
        for (int side = 0; side < 2; side++)
            for (int part = 0; part < 3; part++) {
                int32_t list[8];
                for (int i = 0; i < 8; i++) {
                    seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
                    list[i] = (int32_t)(seed >> 40) % SIZE;
                    in[side][list[i]] = true;
                }
                index_ranges_add(&sets[side], list, 8);
            }
        int64_t total = 0, common = 0;
        for (int32_t i = 0; i < SIZE; i++) {
            assert_int_equal(index_ranges_contain(&sets[0], i), in[0][i]);
            total += in[0][i];
            common += in[0][i] && in[1][i];
        }
        assert_int_equal(index_ranges_total(&sets[0]), total);
        assert_int_equal(index_ranges_common(&sets[0], &sets[1]), common);
        mem_auto char *text = text_of(&sets[0]);
        index_ranges_auto again = index_ranges_parse(str_of(text), SIZE);
        assert_int_equal(index_ranges_common(&again, &sets[0]), total);
        index_ranges_free(&sets[0]);
        index_ranges_free(&sets[1]);
    }
}

static void the_indexes_that_a_job_stops_have_not_failed(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    job_create(s, "j",
               INDEXED
               "'completions':3,'parallelism':3,'backoffLimitPerIndex':0,'maxFailedIndexes':0,");
    fixture_run(s, 500);
    job_end_pod(s, job_pod_of(s, "1"), 1);
    fixture_run(s, 2000);
    assert_string_not_equal(job_condition(s, "Failed"), "");
    assert_string_equal(job_text(s, "failedIndexes"), "1");
    assert_int_equal(job_count(s, "failed"), 3);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_index_has_its_pod),
        cmocka_unit_test(a_failed_index_gets_another_pod),
        cmocka_unit_test(indexes_can_fail_alone),
        cmocka_unit_test(too_many_failed_indexes_end_the_job),
        cmocka_unit_test(a_success_policy_ends_the_job),
        cmocka_unit_test(an_indexed_job_can_grow_and_shrink),
        cmocka_unit_test(ranges_are_written_as_kubernetes_does),
        cmocka_unit_test(random_sets_behave),
        cmocka_unit_test(the_indexes_that_a_job_stops_have_not_failed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
