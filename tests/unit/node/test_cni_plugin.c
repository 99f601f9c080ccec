/* Tests which CNI configurations count as bypassing the node's netfilter. */
#include "node/host/pod_network/cni_plugin.h"

#include "base/mem.h"
#include "node/host/paths.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

/* Each step adds or replaces a file, and keeps the earlier ones. */
static const struct {
    const char *file, *json, *bypass;
    bool is_unusable;
} steps[] = {
    {.file = "0.conf.bak", .json = "{'type':'ovs'}", .is_unusable = true},
    {.file = "5.json", .json = "", .is_unusable = true},
    {.file = "5.json", .json = "{'plugins':[]}", .is_unusable = true},
    {.file = "5.json", .json = "{'type':'macvlan'}", .bypass = "macvlan"},
    {.file = "6.conf", .json = "{'type':'bridge'}", .bypass = "macvlan"},
    {.file = "4.conflist", .json = "{'plugins':[{'type':'flannel'},{'type':'portmap'}]}"},
    {.file = "4.conflist", .json = "{'plugins':[{'type':'cilium-cni'}]}", .bypass = "cilium-cni"},
    {.file = "3.conf",
     .json = "{'type':'flannel','delegate':{'type':'ipvlan'}}",
     .bypass = "ipvlan"},
    {.file = "2.conf", .json = "{'type':'multus','delegates':[{'type':'ptp'},{'type':'sriov'}]}"},
    {.file = "2.conf",
     .json = "{'type':'multus','delegates':[{'plugins':[{'type':'antrea'}]}]}",
     .bypass = "antrea"},
    {.file = "2.conf",
     .json = "{'type':'multus-shim','clusterNetwork':'/host/net.d/4.conflist'}",
     .bypass = "cilium-cni"},
    {.file = "2.conf", .json = "{'type':'multus','clusterNetwork':'2.conf'}"},
    {.file = "2.conf", .json = "{'type':'multus','clusterNetwork':'..','delegates':7}"},
    {.file = "1.conf", .json = "{'type':", .is_unusable = true},
};

static void the_first_file_decides_through_its_delegates(void **state)
{
    char dir[] = "/tmp/cni-XXXXXX";
    (void)state;
    assert_non_null(mkdtemp(dir));
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        mem_auto char *file = mem_printf("%s/%s", dir, steps[i].file);
        mem_auto char *json = mem_strdup(steps[i].json);
        for (char *quote = json; (quote = strchr(quote, '\''));) *quote = '"';
        assert_int_equal(path_write(file, str_of(json), 0644, NULL), 0);
        const struct cni_plugin found = cni_plugin_find(dir);
        if (found.is_configured == steps[i].is_unusable ||
            !str_eq(str_of(found.bypass), str_of(steps[i].bypass)))
            fail_msg("%s: %s", steps[i].file, json);
    }
    path_remove_tree(dir);
    assert_false(cni_plugin_find(dir).is_configured);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_file_decides_through_its_delegates)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
