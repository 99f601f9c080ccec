/* A renewal starts from the Lease that its holder has last written, and is still decided against the current one. */
#include "api/local_http.h"

#define LEASES "/apis/coordination.k8s.io/v1/namespaces/default/leases"

static unsigned queries;

static void count_query(struct gate *g, struct gate_query *a)
{
    queries++;
    local_gate_query(g, a);
}

/* Returns the resourceVersion in the response, or 0 for a refusal. */
static uint64_t put(struct local_cluster *c, const char *name, uint64_t version, const char *holder,
                    int status)
{
    mem_auto char *path = mem_printf(LEASES "/%s", name);
    mem_auto char *body = mem_printf("{\"metadata\":{\"name\":\"%s\",\"resourceVersion\":\"%llu\"},"
                                     "\"spec\":{\"holderIdentity\":\"%s\"}}",
                                     name, (unsigned long long)version, holder);
    struct mp lease = request(c, "PUT", path, body);
    assert_int_equal(last_response->status, status);
    return str_to_u64(mp_str(mp_path(lease, "metadata.resourceVersion")), &version) ? version : 0;
}

static uint64_t create_and_renew(struct local_cluster *c, const char *name)
{
    return put(c, name, put(c, name, 1, "first", 201), "second", 200);
}

static void a_renewal_needs_no_query(void **state)
{
    struct local_cluster *c = *state;
    uint64_t version = create_and_renew(c, "a");
    c->gate.query = count_query;
    put(c, "a", put(c, "a", version, "third", 200), "fourth", 200);
    assert_int_equal(queries, 0);
}

static void an_outdated_renewal_conflicts_even_if_it_changes_nothing(void **state)
{
    struct local_cluster *c = *state;
    static const char *const holders[] = {"second", "third"};
    for (size_t i = 0; i < COUNT_OF(holders); i++) {
        uint64_t version = create_and_renew(c, holders[i]);
        mem_auto char *path = mem_printf(LEASES "/%s", holders[i]);
        request_patch(c, "merge-patch", path, "{\"spec\":{\"holderIdentity\":\"rival\"}}");
        put(c, holders[i], version, holders[i], 409);
        assert_text(request(c, "GET", path, NULL), "spec.holderIdentity", "rival");
    }
}

static void a_renewal_creates_a_deleted_lease_again(void **state)
{
    struct local_cluster *c = *state;
    uint64_t version = create_and_renew(c, "a");
    request(c, "DELETE", LEASES "/a", NULL);
    put(c, "a", version, "third", 201);
}

static void the_version_of_another_lease_conflicts(void **state)
{
    struct local_cluster *c = *state;
    create_and_renew(c, "a");
    put(c, "a", create_and_renew(c, "b"), "third", 409);
}

static void the_core_learns_of_a_watch_of_leases_before_it_begins(void **state)
{
    struct local_cluster *c = *state;
    mem_auto char *path = mem_printf(LEASES "?watch=1&resourceVersion=%llu",
                                     (unsigned long long)create_and_renew(c, "a"));
    const struct feed_listener *l = container_of(c->listeners.next, struct feed_listener, link);
    create_and_renew(c, "b");
    assert_true(l->ignores_leases);
    c->gate.query = count_query;
    queries = 0;
    struct response *watch = watch_open(c, path);
    watch_wait(c, watch, 2);
    assert_false(l->ignores_leases);
    assert_int_equal(queries, 1);
    response_free(c, watch);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_renewal_needs_no_query),
        TEST(an_outdated_renewal_conflicts_even_if_it_changes_nothing),
        TEST(a_renewal_creates_a_deleted_lease_again),
        TEST(the_version_of_another_lease_conflicts),
        TEST(the_core_learns_of_a_watch_of_leases_before_it_begins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
