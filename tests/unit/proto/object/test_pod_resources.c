/* What a pod requests: containers, sidecars, init containers and spec.resources. */
#include "proto/document_helper.h"

#include "proto/object/pod.h"
#include "proto/object/pod_resources.h"

#define CPU(amount)     "{'resources':{'requests':{'cpu':'" amount "'}}}"
#define SIDECAR(amount) "{'restartPolicy':'Always','resources':{'requests':{'cpu':'" amount "'}}}"

static void assert_cpu(const char *spec, int64_t milli)
{
    struct buf doc buf_auto = doc_of(spec);
    struct amount got = amount_of_pod(doc_mp(&doc), "requests", STR("cpu"));
    if (got.milli != milli)
        fail_msg("%s: %lld, not %lld", spec, (long long)got.milli, (long long)milli);
}

static void sidecars_run_beside_what_comes_after_them(void **state)
{
    (void)state;
    assert_cpu("{'containers':[" CPU("1") "," CPU("500m") "]}", 1500);
    assert_cpu("{'containers':[" CPU("1") "],'initContainers':[" CPU("2") "," CPU("3") "]}", 3000);
    assert_cpu("{'containers':[" CPU("1") "],'initContainers':[" SIDECAR("2") "]}", 3000);
    assert_cpu("{'containers':[" CPU("1") "],'initContainers':[" CPU("4") "," SIDECAR("2") "]}",
               4000);
    assert_cpu("{'containers':[" CPU("1") "],'initContainers':[" SIDECAR("2") "," CPU("4") "]}",
               6000);
    assert_cpu("{'containers':[" CPU("1") "],'initContainers':[" SIDECAR("1") "," CPU(
                   "1") "," SIDECAR("1") "]}",
               3000);
    assert_cpu("{'containers':[{'resources':{'limits':{'cpu':'2'}}}]}", 2000);
    assert_cpu("{'containers':[{}]}", 0);
}

static void the_resources_of_the_whole_pod_go_before(void **state)
{
    (void)state;
    assert_cpu("{'resources':{'requests':{'cpu':'5'}},'containers':[" CPU("1") "]}", 5000);
    assert_cpu("{'resources':{'requests':{'memory':'5'}},'containers':[" CPU("1") "]}", 1000);
}

static void assert_class(const char *spec, const char *class)
{
    struct buf doc buf_auto = doc_of(spec);
    assert_string_equal(pod_qos_class(doc_mp(&doc)), class);
}

#define BOTH(cpu) "{'cpu':'" cpu "','memory':'1Gi'}"

static void the_class_follows_from_the_whole_pod(void **state)
{
    (void)state;
    assert_class(
        "{'resources':{'requests':" BOTH("1") ",'limits':" BOTH("1") "},'containers':[{}]}",
        "Guaranteed");
    assert_class(
        "{'resources':{'requests':" BOTH("1") ",'limits':" BOTH("2") "},'containers':[{}]}",
        "Burstable");
    assert_class("{'resources':{},'containers':[{'resources':{'limits':" BOTH("1") "}}]}",
                 "Guaranteed");
    assert_class("{'containers':[{}]}", "BestEffort");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sidecars_run_beside_what_comes_after_them),
        cmocka_unit_test(the_resources_of_the_whole_pod_go_before),
        cmocka_unit_test(the_class_follows_from_the_whole_pod),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
