/* Reading the discovery documents of an aggregated API's server. */
#include "kube/aggregation/api_service.h"
#include "proto/document_helper.h"

static void resources_come_from_the_matching_version_of_aggregated_discovery(void **state)
{
    (void)state;
    buf_auto struct buf json = BUF_INIT, got = BUF_INIT;
    buf_auto struct buf doc = doc_of(
        "{'items':[{'metadata':{'name':'a.io'},'versions':[{'version':'v2'},{'version':'v1',"
        "'resources':[{'resource':'notes','scope':'Cluster','verbs':['get'],'unknown':1,"
        "'responseKind':{'group':'a.io','version':'v1','kind':'Note'},'shortNames':7}]}]}]}");
    assert_false(api_service_put_aggregated(doc_mp(&doc), STR("b.io"), STR("v1"), &json));
    assert_true(api_service_put_aggregated(doc_mp(&doc), STR("a.io"), STR("v1"), &json));
    assert_int_equal(json_parse(json.data, json.len, &got, NULL), 0);
    assert_doc(doc_mp(&got),
               "[{'resource':'notes','responseKind':{'group':'a.io','version':'v1',"
               "'kind':'Note'},'verbs':['get'],'scope':'Cluster','singularResource':''}]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(resources_come_from_the_matching_version_of_aggregated_discovery),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
