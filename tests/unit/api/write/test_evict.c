/* Evictions and the status of disruption budgets. */
#include "api/local_http.h"
#include "proto/object/condition.h"

#define BUDGET "/apis/policy/v1beta1/namespaces/default/poddisruptionbudgets"

static void begin(struct local_cluster *c, const char *ready, unsigned healthy, unsigned allowed)
{
    char status[400];
    request(c, "POST", PODS,
            "{\"metadata\":{\"name\":\"p\",\"labels\":{\"app\":\"x\"}},\"spec\":{"
            "\"containers\":[{\"name\":\"c\",\"image\":\"busybox:1\"}]}}");
    snprintf(status, sizeof status,
             "{\"status\":{\"phase\":\"Running\",\"conditions\":[{\"type\":\"Ready\","
             "\"status\":\"%s\"}]}}",
             ready);
    request_patch(c, "merge-patch", PODS "/p/status", status);
    request(c, "POST", BUDGET,
            "{\"metadata\":{\"name\":\"b\"},\"spec\":{\"minAvailable\":2,\"selector\":{"
            "\"matchLabels\":{\"app\":\"x\"}}}}");
    snprintf(status, sizeof status,
             "{\"status\":{\"observedGeneration\":1,\"desiredHealthy\":2,\"currentHealthy\":%u,"
             "\"expectedPods\":3,\"disruptionsAllowed\":%u}}",
             healthy, allowed);
    request_patch(c, "merge-patch", BUDGET "/b/status", status);
    assert_int_equal(last_response->status, 200);
}

static struct mp evict(struct local_cluster *c)
{
    return request(c, "POST", PODS "/p/eviction",
                   "{\"apiVersion\":\"policy/v1beta1\",\"kind\":\"Eviction\","
                   "\"metadata\":{\"name\":\"p\"}}");
}

static void a_refused_eviction_has_no_retry_after(void **state)
{
    begin(*state, "True", 2, 0);
    struct mp doc = evict(*state);
    assert_int_equal(last_response->status, 429);
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "reason", "DisruptionBudget");
    assert_int_equal(mp_path(doc, "details.retryAfterSeconds").type, MP_END);
}

static void an_eviction_reduces_the_allowed_disruptions(void **state)
{
    begin(*state, "True", 3, 1);
    evict(*state);
    assert_int_equal(last_response->status, 201);
    struct mp doc = request(*state, "GET", BUDGET "/b", NULL);
    assert_int_equal(number_at(doc, "status.disruptionsAllowed"), 0);
    assert_int_equal(mp_path(doc, "status.disruptedPods.p").type, MP_STR);
    request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 404);
}

static void an_unready_pod_can_be_evicted_if_enough_are_healthy(void **state)
{
    begin(*state, "False", 2, 0);
    evict(*state);
    assert_int_equal(last_response->status, 201);
    struct mp doc = request(*state, "GET", BUDGET "/b", NULL);
    assert_int_equal(mp_path(doc, "status.disruptedPods").type, MP_END);
    request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 404);
}

static void an_unready_pod_is_kept_if_too_few_are_healthy(void **state)
{
    begin(*state, "False", 1, 0);
    evict(*state);
    assert_int_equal(last_response->status, 429);
    request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 200);
}

static void an_unready_pod_can_always_be_evicted_if_the_budget_says_so(void **state)
{
    begin(*state, "False", 1, 0);
    request_patch(*state, "merge-patch",
                  "/apis/policy/v1/namespaces/default/poddisruptionbudgets/b",
                  "{\"spec\":{\"unhealthyPodEvictionPolicy\":\"AlwaysAllow\"}}");
    assert_int_equal(last_response->status, 200);
    evict(*state);
    assert_int_equal(last_response->status, 201);
}

static void an_evicted_pod_says_so_while_it_ends(void **state)
{
    begin(*state, "True", 3, 1);
    request_patch(*state, "merge-patch", PODS "/p", "{\"metadata\":{\"finalizers\":[\"a.b/c\"]}}");
    evict(*state);
    struct mp doc = request(*state, "GET", PODS "/p", NULL);
    struct mp condition =
        condition_find(mp_path(doc, "status.conditions"), STR("DisruptionTarget"));
    assert_text(condition, "status", "True");
    assert_text(condition, "reason", "EvictionByEvictionAPI");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_refused_eviction_has_no_retry_after),
        TEST(an_eviction_reduces_the_allowed_disruptions),
        TEST(an_unready_pod_can_be_evicted_if_enough_are_healthy),
        TEST(an_unready_pod_is_kept_if_too_few_are_healthy),
        TEST(an_unready_pod_can_always_be_evicted_if_the_budget_says_so),
        TEST(an_evicted_pod_says_so_while_it_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
