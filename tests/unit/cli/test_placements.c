/* Which pods have moved between two states of a cluster. */
#include "proto/document_helper.h"

#include "cli/fork/placements.h"

#include <string.h>

/* Each letter is a pod of the Deployment "web" on the node of that name; '-': on none, '.': it has ended. */
static struct world *world_with(const char *nodes)
{
    struct world *w = world_new("5f0e2c0a-0000-4000-8000-000000000001");
    char uid[UID_TEXT];
    struct uid owner = world_uid(w, 1);
    struct entry_writer entry;
    buf_auto struct buf bytes = BUF_INIT;
    uid_text(&owner, uid);
    mem_auto char *owned = mem_printf("{'metadata':{'ownerReferences':[{'controller':true,'kind':"
                                      "'ReplicaSet','name':'web-1','uid':'%s'}]}}",
                                      uid);
    struct buf set buf_auto = doc_of("{'metadata':{'ownerReferences':[{'controller':true,'kind':"
                                     "'Deployment','name':'web','uid':'gone'}]}}"),
                   pod buf_auto = doc_of(owned), ended buf_auto = doc_of("{'phase':'Failed'}");
    struct doc *set_body = doc_from_buf(&set), *pod_body = doc_from_buf(&pod),
               *failed = doc_from_buf(&ended);
    entry_begin(&entry);
    entry_txn(&entry, &(struct txn){.user = STR("tester")});
    struct event e = {.type = EVENT_CREATED, .kind = kind_replicaset, .ns = STR("shop")};
    e.name = STR("web-1");
    e.body = set_body;
    entry_event(&entry, &e);
    for (size_t i = 0; nodes[i]; i++) {
        mem_auto char *name = mem_printf("web-1-%zu", i);
        e = (struct event){.type = EVENT_CREATED, .kind = kind_pod, .ns = STR("shop")};
        e.name = str_of(name);
        e.body = pod_body;
        if (nodes[i] != '-') e.node = (struct str){&nodes[i], 1};
        if (nodes[i] == '.') e.status = failed;
        entry_event(&entry, &e);
    }
    entry_finish(&entry, 1, 1, &bytes);
    entry_free(&entry);
    assert_int_equal(world_fold(w, 1, (struct str){bytes.data, bytes.len}, NULL), 0);
    doc_unref(set_body);
    doc_unref(pod_body);
    doc_unref(failed);
    return w;
}

static size_t letters(const char *nodes)
{
    size_t count = 0;
    for (char c = 'a'; c <= 'z'; c++) count += strchr(nodes, c) != NULL;
    return count;
}

static void check(const char *before, const char *now, size_t moved, const char *table)
{
    struct placements p = {0};
    buf_auto struct buf text = BUF_INIT;
    const char *const nodes[] = {before, now};
    for (unsigned side = 0; side < 2; side++) {
        struct world *w = world_with(nodes[side]);
        placements_add(&p, w, side);
        world_free(w);
    }
    placements_merge(&p);
    placements_write(&p, (const char *const[]){"BEGIN", "NOW"}, &text);
    assert_int_equal(placements_moved(&p), moved);
    for (unsigned side = 0; side < 2; side++)
        assert_int_equal(placements_nodes(&p, side), letters(nodes[side]));
    assert_string_equal(text.len ? text.data : "", table);
    placements_free(&p);
}

#define HEAD "NAMESPACE   WORKLOAD         NODE     BEGIN   NOW\n"

static void pods_are_compared_by_workload_and_node(void **state)
{
    (void)state;
    check("aab", "aba", 0, "");
    check("aabb", "bbbc", 2,
          "NAMESPACE   WORKLOAD         NODE   BEGIN   NOW\n"
          "shop        Deployment/web   a      2       0\n"
          "shop        Deployment/web   b      2       3\n"
          "shop        Deployment/web   c      0       1\n");
}

static void pods_that_wait_or_come_on_top_have_not_moved(void **state)
{
    (void)state;
    check("ab", "b-", 0,
          HEAD "shop        Deployment/web   <none>   0       1\n"
               "shop        Deployment/web   a        1       0\n");
    check("a", "abb", 0,
          "NAMESPACE   WORKLOAD         NODE   BEGIN   NOW\n"
          "shop        Deployment/web   b      0       2\n");
    check("a..", "a", 0, "");
    check("", "", 0, "");
}

static void pods_of_daemon_sets_do_not_keep_a_node_in_use(void **state)
{
    (void)state;
    struct placement items[] = {{"ops", "DaemonSet/agent", "a", {1, 1}},
                                {"ops", "DaemonSet/agent", "b", {1, 1}},
                                {"shop", "Deployment/web", "a", {2, 0}},
                                {"shop", "Deployment/web", "b", {1, 3}}};
    const struct placements p = {items, 4, 4};
    assert_int_equal(placements_nodes(&p, 0), 2);
    assert_int_equal(placements_nodes(&p, 1), 1);
}

static void missing_pods_are_named(void **state)
{
    (void)state;
    struct placement items[] = {
        {"shop", "Deployment/cart", "a", {1, 0}}, {"shop", "Deployment/cart", "b", {0, 2}},
        {"shop", "Deployment/web", "", {1, 2}},   {"shop", "Deployment/web", "a", {3, 0}},
        {"shop", "Deployment/web", "b", {2, 2}},  {"shop", "Pod/alone", "a", {1, 0}}};
    buf_auto struct buf text = BUF_INIT;
    assert_int_equal(placements_put_missing(&(struct placements){items, 6, 6}, &text), 4);
    assert_string_equal(text.data,
                        "shop Deployment/web: 3 of 5 pods are missing, 2 wait for a node\n"
                        "shop Pod/alone: 1 of 1 pods are missing\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(missing_pods_are_named),
        cmocka_unit_test(pods_are_compared_by_workload_and_node),
        cmocka_unit_test(pods_of_daemon_sets_do_not_keep_a_node_in_use),
        cmocka_unit_test(pods_that_wait_or_come_on_top_have_not_moved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
