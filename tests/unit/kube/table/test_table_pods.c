/* The cells of pods, compared with those of Kubernetes. */
#include "kube/table/table_helper.h"

#define TWO "{'metadata':{},'spec':{'containers':[{'name':'a'},{'name':'b'}]}}"
#define INIT                                                                                       \
    "{'metadata':{},'spec':{'containers':[{'name':'a'}],'initContainers':[{'name':'i'},"           \
    "{'name':'j'}]}}"
#define WIDE AGE ",'<none>','<none>','<none>','<none>']"

static void assert_pod(const char *body, const char *status, int64_t deleted, const char *want)
{
    assert_cells((struct given){"pods", body, status, NULL, deleted}, want);
}

static void the_state_of_a_pod_is_one_word(void **state)
{
    (void)state;
    assert_pod(TWO, NULL, 0, "['obj','0/2','Pending','0'," WIDE);
    assert_pod(TWO,
               "{'phase':'Pending','containerStatuses':[{'state':{'waiting':{'reason':"
               "'ContainerCreating'}}}]}",
               0, "['obj','0/2','ContainerCreating','0'," WIDE);
    assert_pod(TWO,
               "{'phase':'Running','containerStatuses':[{'ready':true,'restartCount':2,"
               "'state':{'running':{}}},{'ready':true,'restartCount':1,'state':{'running':"
               "{}}}]}",
               0, "['obj','2/2','Running','3'," WIDE);
    assert_pod(TWO,
               "{'phase':'Running','containerStatuses':[{'ready':true,'state':{'running':{}}},"
               "{'restartCount':7,'state':{'waiting':{'reason':'CrashLoopBackOff'}}}]}",
               0, "['obj','1/2','CrashLoopBackOff','7'," WIDE);
    assert_pod(TWO,
               "{'phase':'Succeeded','containerStatuses':[{'state':{'terminated':{'reason':"
               "'Completed','exitCode':0}}}]}",
               0, "['obj','0/2','Completed','0'," WIDE);
    assert_pod(TWO,
               "{'phase':'Failed','containerStatuses':[{'state':{'terminated':{'exitCode':3}}},"
               "{'state':{'terminated':{'reason':'Error'}}}]}",
               0, "['obj','0/2','ExitCode:3','0'," WIDE);
    assert_pod(TWO,
               "{'phase':'Failed','containerStatuses':[{'state':{'terminated':{'signal':9,"
               "'exitCode':137}}}]}",
               0, "['obj','0/2','Signal:9','0'," WIDE);
    assert_pod(TWO, "{'phase':'Failed','reason':'Evicted'}", 0, "['obj','0/2','Evicted','0'," WIDE);
}

static void a_pod_with_one_finished_container_is_running(void **state)
{
    (void)state;
    static const char half[] =
        "{'phase':'Running','conditions':[{'type':'Ready','status':'%s'}],'containerStatuses':["
        "{'state':{'terminated':{'reason':'Completed'}}},{'ready':true,'state':{'running':{}}}]}";
    mem_auto char *ready = mem_printf(half, "True"), *unready = mem_printf(half, "False");
    assert_pod(TWO, ready, 0, "['obj','1/2','Running','0'," WIDE);
    assert_pod(TWO, unready, 0, "['obj','1/2','NotReady','0'," WIDE);
}

static void init_containers_come_first(void **state)
{
    (void)state;
    assert_pod(INIT,
               "{'phase':'Pending','initContainerStatuses':[{'state':{'terminated':"
               "{'exitCode':0}}},{'restartCount':1,'state':{'running':{}}}],"
               "'containerStatuses':[{'state':{'waiting':{'reason':'PodInitializing'}}}]}",
               0, "['obj','0/1','Init:1/2','1'," WIDE);
    assert_pod(INIT,
               "{'phase':'Pending','initContainerStatuses':[{'state':{'waiting':{'reason':"
               "'ImagePullBackOff'}}}]}",
               0, "['obj','0/1','Init:ImagePullBackOff','0'," WIDE);
    assert_pod(INIT,
               "{'phase':'Pending','initContainerStatuses':[{'state':{'terminated':"
               "{'exitCode':1,'reason':'Error'}}}]}",
               0, "['obj','0/1','Init:Error','0'," WIDE);
    assert_pod(INIT,
               "{'phase':'Failed','initContainerStatuses':[{'state':{'terminated':"
               "{'exitCode':4}}}]}",
               0, "['obj','0/1','Init:ExitCode:4','0'," WIDE);
}

#define SIDECAR                                                                                    \
    "{'metadata':{},'spec':{'containers':[{'name':'a'}],'initContainers':[{'name':'s',"            \
    "'restartPolicy':'Always'},{'name':'i'}]}}"
#define RUNS "'ready':true,'started':true,'state':{'running':{}}"

static void sidecars_count_as_containers(void **state)
{
    (void)state;
    assert_pod(SIDECAR, NULL, 0, "['obj','0/2','Pending','0'," WIDE);
    assert_pod(SIDECAR,
               "{'phase':'Pending','initContainerStatuses':[{'name':'s'," RUNS
               "},{'name':'i','state':{'running':{}}}]}",
               0, "['obj','1/2','Init:1/2','0'," WIDE);
    assert_pod(SIDECAR,
               "{'phase':'Running','initContainerStatuses':[{'name':'s','restartCount':2," RUNS
               "},{'name':'i','restartCount':5,'state':{'terminated':{'exitCode':0}}}],"
               "'containerStatuses':[{'name':'a','restartCount':1," RUNS "}]}",
               0, "['obj','2/2','Running','3'," WIDE);
    /* The word is that of a sidecar that fails later, as in Kubernetes; the others count. */
    assert_pod(SIDECAR,
               "{'phase':'Running','conditions':[{'type':'Initialized','status':'True'}],"
               "'initContainerStatuses':[{'name':'s','restartCount':4,'started':false,'state':{"
               "'waiting':{'reason':'CrashLoopBackOff'}}}],'containerStatuses':[{'name':'a'," RUNS
               "}]}",
               0, "['obj','1/2','Init:CrashLoopBackOff','4'," WIDE);
}

static void restarts_have_a_time(void **state)
{
    (void)state;
#define AGAIN(times, ended)                                                                        \
    "{'restartCount':" times ",'ready':true,'state':{'running':{}},'lastState':{'terminated':{"    \
    "'finishedAt':'1970-01-12T" ended "Z'}}}"
    assert_pod(TWO,
               "{'phase':'Running','containerStatuses':[" AGAIN("2", "13:46:30") "," AGAIN(
                   "1", "13:40:00") "]}",
               0, "['obj','2/2','Running','3 (10s ago)'," WIDE);
}

static void gates_hold_a_pod(void **state)
{
    (void)state;
    assert_pod(TWO,
               "{'phase':'Pending','conditions':[{'type':'PodScheduled','status':'False','reason':"
               "'SchedulingGated'}]}",
               0, "['obj','0/2','SchedulingGated','0'," WIDE);
}

static void a_deleted_pod_is_terminating(void **state)
{
    (void)state;
    assert_pod(TWO, "{'phase':'Running'}", NOW, "['obj','0/2','Terminating','0'," WIDE);
    assert_pod(TWO, "{'phase':'Running','reason':'NodeLost'}", NOW,
               "['obj','0/2','Unknown','0'," WIDE);
    assert_pod(TWO, "{'phase':'Failed','reason':'Evicted'}", NOW,
               "['obj','0/2','Evicted','0'," WIDE);
}

static void a_bound_pod_shows_node_address_and_gates(void **state)
{
    (void)state;
    assert_cells((struct given){"pods",
                                "{'metadata':{},'spec':{'containers':[{}],'readinessGates':"
                                "[{'conditionType':'g'},{'conditionType':'h'}]}}",
                                "{'phase':'Running','podIP':'10.0.0.9','nominatedNodeName':'n3',"
                                "'conditions':[{'type':'g','status':'True'}]}",
                                "n1", 0},
                 "['obj','0/1','Running','0'," AGE ",'10.0.0.9','n1','n3','1/2']");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_state_of_a_pod_is_one_word),
        cmocka_unit_test(a_pod_with_one_finished_container_is_running),
        cmocka_unit_test(init_containers_come_first),
        cmocka_unit_test(sidecars_count_as_containers),
        cmocka_unit_test(restarts_have_a_time),
        cmocka_unit_test(gates_hold_a_pod),
        cmocka_unit_test(a_deleted_pod_is_terminating),
        cmocka_unit_test(a_bound_pod_shows_node_address_and_gates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
