/* A pod whose spec is in the cache is handled exactly like the first pod with that spec. */
#include "api/local_http.h"

#include "api/server/api_internal.h"
#include "api/write/known_specs.h"
#include "proto/object/doc_split.h"

#define CONTAINERS                                                                                 \
    "\"containers\":[{\"name\":\"c\",\"image\":\"busybox:1\",\"ports\":[{\"containerPort\":80}],"  \
    "\"env\":[{\"name\":\"A\",\"value\":\"a\"}],\"resources\":{\"limits\":{\"cpu\":\"0.5\"}}}]"

static struct mp create(struct local_cluster *c, const char *query, const char *metadata,
                        const char *spec)
{
    mem_auto char *target = mem_printf(PODS "?%s", query);
    /* The spaces make each request differ, so that the cache of equal requests does not answer it. */
    static int spaces;
    mem_auto char *body =
        mem_printf("{\"metadata\":{%s},\"spec\":{%s}%*s}", metadata, spec, ++spaces, "");
    return request(c, "POST", target, body);
}

/* Appends what a response says, except for the values that depend on the time. */
static void put_outcome(struct mp doc, struct buf *out)
{
    static const char *const paths[] = {"spec", "message", "metadata.labels",
                                        "metadata.annotations"};
    struct mp managers = mp_path(doc, "metadata.managedFields");
    buf_printf(out, "%d", last_response->status);
    for (size_t i = 0; i < COUNT_OF(paths); i++) json_write(mp_path(doc, paths[i]), out);
    for (struct mp_iter it = mp_items(managers); mp_iter_next(&it);) {
        json_write(mp_get(it.value, "manager"), out);
        json_write(mp_get(it.value, "fieldsV1"), out);
    }
}

static void the_cache_changes_no_response(void **state)
{
    struct local_cluster *c = *state;
    static const char *const queries[] = {"dryRun=All&fieldValidation=Ignore",
                                          "dryRun=All&fieldValidation=Strict"};
    static const char *const specs[] = {
        CONTAINERS,
        CONTAINERS ",\"hostNetwork\":true,\"nodeName\":\"n\"",
        CONTAINERS ",\"misspelled\":1",
        CONTAINERS ",\"schedulingGates\":[{\"name\":\"g\"}],\"nodeName\":\"n\"",
        CONTAINERS ",\"restartPolicy\":\"Sometimes\"",
        CONTAINERS ",\"securityContext\":{\"seccompProfile\":{\"type\":\"RuntimeDefault\"}}",
        CONTAINERS
        ",\"affinity\":{\"podAntiAffinity\":{"
        "\"requiredDuringSchedulingIgnoredDuringExecution\":[{\"topologyKey\":\"zone\","
        "\"labelSelector\":{\"matchLabels\":{\"app\":\"x\"}},\"matchLabelKeys\":[\"app\"]}]}}",
    };
    static const char *const metadata[] = {
        "\"name\":\"p\"",
        "\"name\":\"p\",\"labels\":{\"app\":\"x\"},\"annotations\":{\"a\":\"b\"}",
        "\"name\":\"q\",\"labels\":{\"app\":\"y\"},\"annotations\":{\"a\":\"other\"}",
        "\"name\":\"p\",\"labels\":{\"app\":\"not valid\"}",
        "\"name\":\"p\",\"annotations\":{\"seccomp.security.alpha.kubernetes.io/"
        "pod\":\"unconfined\"}",
        "\"name\":\"p\",\"annotations\":{\"kubernetes.io/config.mirror\":\"1\"}",
        "\"name\":\"p\",\"managedFields\":[{\"manager\":\"other\",\"operation\":\"Update\","
        "\"apiVersion\":\"v1\",\"fieldsType\":\"FieldsV1\",\"fieldsV1\":{\"f:spec\":{\"f:x\":{}}}}"
        "]",
    };
    enum { CASES = COUNT_OF(specs) * COUNT_OF(queries) * COUNT_OF(metadata) };
    struct buf first[CASES] = {0};
    uint64_t hits = known_specs_hits(c->api->known_specs);
    /* The first pass has an empty cache for every request. The second fills it, and the third finds it full. */
    for (size_t i = 0; i < 3 * CASES; i++) {
        size_t n = i % CASES, rest = n / COUNT_OF(metadata);
        buf_auto struct buf again = BUF_INIT;
        if (i < CASES) known_specs_forget(c->api->known_specs);
        put_outcome(create(c, queries[rest % 2], metadata[n % COUNT_OF(metadata)], specs[rest / 2]),
                    i < CASES ? &first[n] : &again);
        if (i >= CASES) assert_string_equal(again.data, first[n].data);
    }
    assert_true(known_specs_hits(c->api->known_specs) > hits + CASES / 2);
    for (size_t i = 0; i < CASES; i++) buf_free(&first[i]);
}

/* The next request with the spec must get the same warning. */
static void a_spec_that_causes_a_warning_is_not_kept(void **state)
{
    struct local_cluster *c = *state;
    for (int i = 0; i < 2; i++) {
        create(c, "dryRun=All", "\"name\":\"p\"", CONTAINERS ",\"misspelled\":1");
        assert_int_equal(last_response->status, 201);
        assert_int_equal(known_specs_hits(c->api->known_specs), 0);
    }
}

static void pods_share_their_parts_while_they_are_served_and_changed(void **state)
{
    struct local_cluster *c = *state;
    create(c, "", "\"name\":\"a\",\"annotations\":{\"n\":\"1\"}", CONTAINERS);
    create(c, "", "\"name\":\"b\",\"annotations\":{\"n\":\"2\"}", CONTAINERS);
    request_patch(c, "merge-patch", PODS "/b/status", "{\"status\":{\"message\":\"m\"}}");
    assert_int_equal(last_response->status, 200);
    struct mp second = mp_at(mp_get(request(c, "GET", PODS, NULL), "items"), 1);
    assert_text(second, "metadata.annotations.n", "2");
    assert_text(mp_at(mp_path(second, "spec.containers"), 0), "resources.limits.cpu", "500m");
    const struct doc *a = world_get(c->world, kind_pod, istr_of("default"), STR("a"))->body;
    const struct doc *b = world_get(c->world, kind_pod, istr_of("default"), STR("b"))->body;
    assert_int_equal(a->part_count, 2);
    assert_ptr_equal(doc_part(a, 0), doc_part(b, 0));
    assert_ptr_equal(doc_spec_part(a), doc_spec_part(b));
    assert_false(doc_is_joined(a) || doc_is_joined(b));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_cache_changes_no_response, local_setup, local_teardown),
        cmocka_unit_test_setup_teardown(a_spec_that_causes_a_warning_is_not_kept, local_setup,
                                        local_teardown),
        cmocka_unit_test_setup_teardown(pods_share_their_parts_while_they_are_served_and_changed,
                                        local_setup, local_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
