/* The list of real nodes whose places simulated ones take. */
#include "proto/document_helper.h"

#include "node/sim/sim_internal.h"
#include "proto/schema/schema.h"

#define READY              "'conditions':[{'type':'Ready','status':'True'}]"
#define NODE(name, status) "{'kind':'Node','metadata':{'name':'" name "'},'status':{" status "}}"

static int load(struct sim_like *like, const char *quoted, struct error *err)
{
    mem_auto char *json = mem_strdup(quoted);
    for (char *p = json; *p; p++)
        if (*p == '\'') *p = '"';
    *like = (struct sim_like){0};
    return sim_like_read(like, str_of(json), err);
}

static void nodes_that_were_ready_are_simulated(void **state)
{
    struct sim_like like;
    struct error err = {0};
    (void)state;
    assert_int_equal(
        load(&like,
             "{'items':[" NODE("a", READY ",'allocatable':{'pods':'250'}") "," NODE(
                 "b", "'conditions':[{'type':'Ready','status':'Unknown'}]") "," NODE("c",
                                                                                     READY) "]}",
             &err),
        0);
    assert_int_equal(like.count, 2);
    assert_int_equal(like.pods, 250);
    assert_true(mp_is(mp_path(like.nodes[1], "metadata.name"), "c"));
    sim_like_free(&like);
    assert_int_equal(load(&like, NODE("a", READY ",'allocatable':{'pods':'9e15'}"), &err), 0);
    assert_int_equal(like.count, 1); /* kubectl get node a -o json */
    assert_int_equal(like.pods, 10000);
    sim_like_free(&like);
}

static void anything_else_is_refused(void **state)
{
    static const char *const others[] = {"",
                                         "{}",
                                         "[]",
                                         "{'items':[{'kind':'Pod','metadata':{'name':'a'}}]}",
                                         "{'items':[{'kind':'Node','metadata':{'name':7}}]}",
                                         "{'items':[" NODE("../a", READY) "]}",
                                         "{'items':[1"};
    (void)state;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        struct sim_like like;
        struct error err = {0};
        assert_int_equal(load(&like, others[i], &err), E_INVALID);
        assert_true(err.text[0]);
        sim_like_free(&like);
    }
}

static void a_new_node_gets_labels_and_taints(void **state)
{
    (void)state;
    struct buf node buf_auto =
        doc_of("{'metadata':{'name':'a','uid':'x','labels':{'zone':'b'}},"
               "'spec':{'taints':[{'key':'gpu','effect':'NoSchedule'}],'providerID':'cloud://1'}}");
    struct buf body buf_auto = BUF_INIT;
    sim_like_put_body(doc_mp(&node), &body);
    assert_doc(doc_mp(&body), "{'metadata':{'labels':{'zone':'b'}},"
                              "'spec':{'taints':[{'key':'gpu','effect':'NoSchedule'}]}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_that_were_ready_are_simulated),
        cmocka_unit_test(anything_else_is_refused),
        cmocka_unit_test(a_new_node_gets_labels_and_taints),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
