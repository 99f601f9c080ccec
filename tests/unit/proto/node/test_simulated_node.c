/* The status of a simulated node that takes the place of a real one. */
#include "proto/document_helper.h"

#include "proto/node/simulated_node.h"

static void check(const char *status, const char *address, const char *expected)
{
    struct buf real buf_auto = doc_of(status), got buf_auto = BUF_INIT;
    simulated_node_status(doc_mp(&real), STR("n1"), address, &got);
    assert_doc(doc_mp(&got), expected);
}

static void the_scheduler_sees_the_same_node(void **state)
{
    (void)state;
    check("{'capacity':{'cpu':'8','nvidia.com/gpu':'2'},'allocatable':{'cpu':'7500m'},"
          "'conditions':[{'type':'DiskPressure','status':'True'}],"
          "'addresses':[{'type':'InternalIP','address':'192.0.2.7'}],"
          "'daemonEndpoints':{'kubeletEndpoint':{'Port':10250}},"
          "'nodeInfo':{'machineID':'a','systemUUID':'b','bootID':'c','osImage':'Debian'}}",
          "100.64.0.1",
          "{'capacity':{'cpu':'8','nvidia.com/gpu':'2'},'allocatable':{'cpu':'7500m'},"
          "'conditions':[{'type':'DiskPressure','status':'True'}],"
          "'addresses':[{'address':'100.64.0.1','type':'InternalIP'},"
          "{'address':'n1','type':'Hostname'}],"
          "'nodeInfo':{'machineID':'','systemUUID':'','bootID':'','osImage':'Debian',"
          "'containerRuntimeVersion':'sim://0.1.0'}}");
}

static void nothing_leads_to_the_real_machine(void **state)
{
    (void)state;
    static const char bare[] = "{'addresses':[],'nodeInfo':{'bootID':'','machineID':'',"
                               "'systemUUID':'','containerRuntimeVersion':'sim://0.1.0'}}";
    check("{'addresses':[{'type':'ExternalIP','address':'192.0.2.7'}],"
          "'daemonEndpoints':{'kubeletEndpoint':{'Port':10250}}}",
          NULL, bare);
    check("{}", NULL, bare);
    check("'no map'", NULL, bare);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_scheduler_sees_the_same_node),
        cmocka_unit_test(nothing_leads_to_the_real_machine),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
