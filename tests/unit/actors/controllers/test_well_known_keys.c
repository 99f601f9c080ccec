/* The effects of the rows of well_known_keys.tsv that no test of a controller shows. */
#include "actors/job_fixture.h"

static bool is_tainted(struct fixture *s, const char *node, const char *key, const char *effect)
{
    struct mp taints = doc_path(fixture_get(s, kind_node, node)->body, "spec.taints");
    for (struct mp_iter it = mp_items(taints); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "key"), key) && mp_is(mp_get(it.value, "effect"), effect))
            return true;
    return false;
}

static void conditions_of_a_node_become_taints(void **state)
{
    (void)state;
    static const char *const pairs[][2] = {
        {"MemoryPressure", "node.kubernetes.io/memory-pressure"},
        {"DiskPressure", "node.kubernetes.io/disk-pressure"},
        {"PIDPressure", "node.kubernetes.io/pid-pressure"},
        {"NetworkUnavailable", "node.kubernetes.io/network-unavailable"}};
    struct fixture *s = fixture_open(NULL);
    fixture_create_node(s, "n1");
    for (size_t i = 0; i < COUNT_OF(pairs); i++) {
        mem_auto char *status = mem_printf(
            "{'conditions':[{'type':'Ready','status':'True'},{'type':'%s','status':'True'}]}",
            pairs[i][0]);
        struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
        c->status = fixture_doc(status);
        assert_int_equal(fixture_send(s, c).http, 200);
        fixture_run(s, 100);
        for (size_t k = 0; k < COUNT_OF(pairs); k++)
            assert_int_equal(is_tainted(s, "n1", pairs[k][1], "NoSchedule"), k == i);
    }
    fixture_close(s);
}

/* Three of seven nodes are lost, which starts evictions. They stop if five nodes count as a zone of their own. */
static bool evicts(const char *labels_of_five, const char *labels_of_two)
{
    static const struct controller_times quick = {.node_grace_ms = 2000,
                                                  .gone_node_ms = 2000,
                                                  .eviction_burst = 100,
                                                  .evictions_per_s = 100,
                                                  .status_every_ms = 100,
                                                  .endpoints_every_ms = 100,
                                                  .event_ttl_ms = 60000};
    struct fixture *s = fixture_open(&quick);
    for (int i = 0; i < 8; i++) {
        mem_auto char *node = mem_printf("{'metadata':{'name':'n%d','labels':{%s}},'status':{'"
                                         "conditions':[{'type':'Ready','status':'True'}]}}",
                                         i,
                                         i < 5   ? labels_of_five
                                         : i < 7 ? labels_of_two
                                                 : "'topology.kubernetes.io/zone':'far'");
        fixture_create(s, kind_node, node);
    }
    s->dead[0] = "n0", s->dead[1] = "n1", s->dead[2] = "n2";
    fixture_run(s, 6000);
    bool is_evicted = is_tainted(s, "n0", "node.kubernetes.io/unreachable", "NoExecute");
    fixture_close(s);
    return is_evicted;
}

static void labels_say_which_nodes_count_for_a_zone(void **state)
{
    (void)state;
    assert_true(evicts("", ""));
    assert_false(evicts("'failure-domain.beta.kubernetes.io/zone':'a'", ""));
    assert_false(evicts("'failure-domain.beta.kubernetes.io/region':'a'", ""));
    assert_false(evicts("", "'node.kubernetes.io/exclude-disruption':''"));
}

static void older_annotations_choose_the_class_of_a_claim(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_storageclass,
        "{'metadata':{'name':'usual','annotations':{"
        "'storageclass.beta.kubernetes.io/is-default-class':'true'}},'provisioner':'a.io/usual'}");
    fixture_create(s, kind_storageclass, "{'metadata':{'name':'fast'},'provisioner':'a.io/fast'}");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'usual'},'spec':{}}");
    fixture_create(s, kind_pvc,
                   "{'metadata':{'name':'fast','annotations':{"
                   "'volume.beta.kubernetes.io/storage-class':'fast'}},'spec':{}}");
    fixture_advance(s, 300);
    static const char *const wanted[][2] = {{"usual", "a.io/usual"}, {"fast", "a.io/fast"}};
    for (size_t i = 0; i < COUNT_OF(wanted); i++) {
        struct mp notes =
            doc_path(fixture_get(s, kind_pvc, wanted[i][0])->body, "metadata.annotations");
        assert_true(mp_is(mp_get(notes, "volume.kubernetes.io/storage-provisioner"), wanted[i][1]));
        assert_true(
            mp_is(mp_get(notes, "volume.beta.kubernetes.io/storage-provisioner"), wanted[i][1]));
    }
    fixture_close(s);
}

static void the_pod_of_an_index_counts_its_failures(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    job_create(
        s, "j",
        "'completionMode':'Indexed','completions':1,'parallelism':1,'backoffLimitPerIndex':3,"
        "'podFailurePolicy':{'rules':[{'action':'Ignore','onExitCodes':{'operator':'In','values':["
        "7]}}]},");
    static const int codes[] = {7, 1, 7};
    for (size_t i = 0; i < COUNT_OF(codes); i++) {
        job_end_pod(s, job_pod_of(s, "0"), codes[i]);
        fixture_advance(s, 50000);
    }
    struct mp notes = doc_path(job_pod_of(s, "0")->body, "metadata.annotations");
    assert_true(mp_is(mp_get(notes, "batch.kubernetes.io/job-index-failure-count"), "1"));
    assert_true(mp_is(mp_get(notes, "batch.kubernetes.io/job-index-ignored-failure-count"), "2"));
    fixture_close(s);
}

static void only_a_managed_apiservice_goes_with_its_api(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_apiservice,
                   "{'metadata':{'name':'v1.a.io'},'spec':{'group':'a.io','version':'v1'}}");
    fixture_create(s, kind_apiservice,
                   "{'metadata':{'name':'v1.b.io','labels':{"
                   "'kube-aggregator.kubernetes.io/"
                   "automanaged':'true'}},'spec':{'group':'b.io','version':'v1'}}");
    fixture_advance(s, 2000);
    assert_non_null(fixture_get(s, kind_apiservice, "v1.a.io"));
    assert_null(fixture_get(s, kind_apiservice, "v1.b.io"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(conditions_of_a_node_become_taints),
        cmocka_unit_test(labels_say_which_nodes_count_for_a_zone),
        cmocka_unit_test(older_annotations_choose_the_class_of_a_claim),
        cmocka_unit_test(the_pod_of_an_index_counts_its_failures),
        cmocka_unit_test(only_a_managed_apiservice_goes_with_its_api),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
