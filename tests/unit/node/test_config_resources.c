/* Tests of the limits that containers and pods get. */
#include "pod_fixture.h"

#include "node/runtime/config.h"

static const struct node_offer offer = {.memory = 10000};

static const Cri__Resources *make_on(struct arena *arena, const struct node_offer *node,
                                     const char *spec, const char *container)
{
    struct pod_context p = pod_of(arena, spec);
    struct pod_env env = {0};
    struct container_plan plan = {.pod = &p,
                                  .node = node,
                                  .container = json_of(arena, container),
                                  .env = &env,
                                  .image_user = ""};
    Cri__ContainerConfig *config = NULL;
    const char *reason;
    struct error err = {0};
    if (container_config_make(&plan, arena, &config, &reason, &err) < 0) fail_msg("%s", err.text);
    return config->of_linux->resources;
}

static const Cri__Resources *make(struct arena *arena, const char *container)
{
    return make_on(arena, &offer, "{}", container);
}

static void amounts_become_the_kernels_numbers(void **state)
{
    const Cri__Resources *r = make(
        *state, "{'resources':{'requests':{'cpu':'250m'},'limits':{'cpu':'1500m','memory':'64Mi',"
                "'hugepages-2Mi':'4Mi','hugepages-1Gi':'1Gi'}}}");
    assert_int_equal(r->cpu_shares, 256);
    assert_int_equal(r->cpu_quota, 150000);
    assert_int_equal(r->cpu_period, 100000);
    assert_int_equal(r->memory_limit_in_bytes, 64 << 20);
    assert_int_equal(r->n_hugepage_limits, 2);
    assert_string_equal(r->hugepage_limits[0]->page_size, "2MB");
    assert_int_equal(r->hugepage_limits[0]->limit, 4 << 20);
    assert_string_equal(r->hugepage_limits[1]->page_size, "1GB");
}

static void with_cgroup_version_2_the_oom_killer_ends_whole_containers(void **state)
{
    const Cri__Resources *r = make_on(*state, &(struct node_offer){.unified = true}, "{}", "{}");
    assert_int_equal(r->n_unified, 1);
    assert_string_equal(r->unified[0]->key, "memory.oom.group");
    assert_string_equal(r->unified[0]->value, "1");
    assert_int_equal(make(*state, "{}")->n_unified, 0); /* runc refuses them with version 1 */
}

static void containers_get_no_swap_where_it_can_be_limited(void **state)
{
    static const char limited[] = "{'resources':{'limits':{'memory':'64Mi'}}}";
    struct node_offer node = {.swap_accounting = true};
    assert_int_equal(make_on(*state, &node, "{}", limited)->memory_swap_limit_in_bytes, 64 << 20);
    assert_int_equal(make(*state, limited)->memory_swap_limit_in_bytes, 0);
    node.unified = true;
    const Cri__Resources *r = make_on(*state, &node, "{}", "{}");
    assert_int_equal(r->n_unified, 2);
    assert_string_equal(r->unified[1]->key, "memory.swap.max");
    assert_string_equal(r->unified[1]->value, "0");
}

static void extreme_amounts_stay_within_the_kernels_limits(void **state)
{
    const Cri__Resources *r = make(*state, "{}");
    assert_int_equal(r->cpu_shares, 2);
    assert_int_equal(r->cpu_quota, 0);
    assert_int_equal(r->memory_limit_in_bytes, 0);
    r = make(*state, "{'resources':{'requests':{'cpu':'1m'},'limits':{'cpu':'1m'}}}");
    assert_int_equal(r->cpu_shares, 2);
    assert_int_equal(r->cpu_quota, 1000);
    r = make(*state, "{'resources':{'limits':{'cpu':'9E'}}}");
    assert_int_equal(r->cpu_shares, 262144);
    assert_int_equal(r->cpu_quota, 0); /* more than the kernel can count is no limit */
    r = make(*state, "{'resources':{'limits':{'cpu':'2'}}}"); /* the request is the limit */
    assert_int_equal(r->cpu_shares, 2048);
}

static void pods_limit_counts_for_containers_without_one(void **state)
{
    static const char pod[] = "{'spec':{'resources':{'limits':{'cpu':'1','memory':'1Ki'}}}}";
    const Cri__Resources *r = make_on(*state, &offer, pod, "{}");
    assert_int_equal(r->cpu_quota, 100000);
    assert_int_equal(r->memory_limit_in_bytes, 1024);
    r = make_on(*state, &offer, pod, "{'resources':{'limits':{'memory':'5'}}}");
    assert_int_equal(r->memory_limit_in_bytes, 5);
}

static void no_limits_are_sent_where_none_can_be_set(void **state)
{
    struct node_offer node = offer;
    node.no_limits = true;
    const Cri__Resources *r =
        make_on(*state, &node, "{}", "{'resources':{'limits':{'cpu':'1','memory':'1Ki'}}}");
    assert_int_equal(r->cpu_shares | r->cpu_quota | r->cpu_period | r->memory_limit_in_bytes, 0);
    assert_int_equal(r->oom_score_adj, 1000);
}

static void oom_score_follows_the_class_and_the_request(void **state)
{
    static const struct {
        const char *pod, *container;
        int score;
    } cases[] = {
        {"{'spec':{'containers':[{}]}}", "{}", 1000},
        {"{'spec':{'containers':[{'resources':{'limits':{'cpu':'1','memory':'1'}}}]}}", "{}", -997},
        {"{'spec':{'containers':[{'resources':{'requests':{'memory':'1'}}}]}}",
         "{'resources':{'requests':{'memory':'2500'}}}", 750},
        {"{'spec':{'containers':[{'resources':{'requests':{'memory':'1'}}}]}}", "{}", 999},
        {"{'spec':{'containers':[{'resources':{'requests':{'memory':'1'}}}]}}",
         "{'resources':{'requests':{'memory':'9E'}}}", 3},
        {"{'spec':{'priorityClassName':'system-node-critical','priority':2000001000,'containers':[{"
         "}]}}",
         "{}", -997},
        /* Half of the 2,000 bytes that the pod requests beyond its containers. */
        {"{'spec':{'resources':{'requests':{'memory':'3000'}},'containers':[{'resources':{"
         "'requests':{'memory':'1000'}}},{}]}}",
         "{'resources':{'requests':{'memory':'1000'}}}", 800},
        /* A sidecar goes no earlier than the containers that it serves. */
        {"{'spec':{'containers':[{'resources':{'requests':{'memory':'5000'}}},{'resources':{"
         "'requests':{'memory':'4000'}}}]}}",
         "{'restartPolicy':'Always','resources':{'requests':{'memory':'100'}}}", 600},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(make_on(*state, &offer, cases[i].pod, cases[i].container)->oom_score_adj,
                         cases[i].score);
}

/* --- pods --- */

static void cgroup_path_follows_the_class(void **state)
{
    static const char *const cases[][2] = {
        {"{'spec':{'containers':[{}]}}", "/kubepods/besteffort/podu1"},
        {"{'spec':{'containers':[{'resources':{'requests':{'cpu':'1'}}}]}}",
         "/kubepods/burstable/podu1"},
        {"{'spec':{'containers':[{'resources':{'limits':{'cpu':'1','memory':'1'}}}]}}",
         "/kubepods/podu1"},
    };
    for (size_t i = 0; i < 3; i++) {
        struct pod_context p = pod_of(*state, cases[i][0]);
        struct buf buf_auto path = BUF_INIT;
        p.uid = STR("u1");
        pod_cgroup_path(&p, &path);
        assert_string_equal(path.data, cases[i][1]);
    }
}

static void pod_is_limited_if_all_its_containers_are(void **state)
{
    struct cgroup_limits l = pod_cgroup_limits(json_of(
        *state,
        "{'containers':[{'resources':{'requests':{'cpu':'500m'},'limits':{'cpu':'1',"
        "'memory':'10'}}},{'resources':{'requests':{'cpu':'500m'},'limits':{'cpu':'1'}}}]}"));
    assert_int_equal(l.cpu_shares, 1024);
    assert_int_equal(l.cpu_quota, 200000);
    assert_int_equal(l.memory, 0);
    l = pod_cgroup_limits(json_of(*state, "{'containers':[{}]}"));
    assert_int_equal(l.cpu_shares, 2);
    assert_int_equal(l.cpu_quota, 0);
}

static void pod_has_room_for_its_init_containers_and_sidecars(void **state)
{
    struct cgroup_limits l = pod_cgroup_limits(json_of(
        *state, "{'containers':[{'resources':{'limits':{'memory':'10'}}}],'initContainers':["
                "{'restartPolicy':'Always','resources':{'limits':{'memory':'5'}}},"
                "{'resources':{'limits':{'memory':'8'}}}]}"));
    assert_int_equal(l.memory, 15);
    l = pod_cgroup_limits(json_of(
        *state, "{'containers':[{'resources':{'limits':{'memory':'10'}}}],'initContainers':["
                "{'restartPolicy':'Always','resources':{'limits':{'memory':'5'}}},"
                "{'resources':{'limits':{'memory':'80'}}}],'overhead':{'memory':'7'}}"));
    assert_int_equal(l.memory, 92);
    l = pod_cgroup_limits(
        json_of(*state, "{'containers':[{}],'resources':{'limits':{'cpu':'2','memory':'40'},"
                        "'requests':{'cpu':'1'}}}"));
    assert_int_equal(l.memory, 40);
    assert_int_equal(l.cpu_quota, 200000);
    assert_int_equal(l.cpu_shares, 1024);
}

static int setup(void **state)
{
    *state = arena_new();
    return 0;
}

static int teardown(void **state)
{
    arena_free(*state);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(amounts_become_the_kernels_numbers),
        TEST(with_cgroup_version_2_the_oom_killer_ends_whole_containers),
        TEST(containers_get_no_swap_where_it_can_be_limited),
        TEST(extreme_amounts_stay_within_the_kernels_limits),
        TEST(pods_limit_counts_for_containers_without_one),
        TEST(no_limits_are_sent_where_none_can_be_set),
        TEST(oom_score_follows_the_class_and_the_request),
        TEST(cgroup_path_follows_the_class),
        TEST(pod_is_limited_if_all_its_containers_are),
        TEST(pod_has_room_for_its_init_containers_and_sidecars),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
