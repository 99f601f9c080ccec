/* The cells of workloads, compared with those of Kubernetes. */
#include "kube/table/table_helper.h"

static const char template[] = "'template':{'spec':{'containers':[{'name':'a','image':'x:1'}]}}";

static void replicasets_and_controllers_count_replicas(void **state)
{
    (void)state;
    const char *template = "'template':{'spec':{'containers':[{'name':'a','image':'x:1'},"
                           "{'name':'b','image':'y'}]}}";
    mem_auto char *set = mem_printf("{'metadata':{},'spec':{'replicas':5,'selector':{'matchLabels':"
                                    "{'b':'2','a':'1'}},%s}}",
                                    template);
    assert_cells(
        (struct given){"replicasets.apps", set, "{'replicas':4,'readyReplicas':3}", NULL, 0},
        "['obj',5,4,3," AGE ",'a,b','x:1,y','a=1,b=2']");
    mem_auto char *rc =
        mem_printf("{'metadata':{},'spec':{'replicas':1,'selector':{'a':'1'},%s}}", template);
    assert_cells((struct given){"replicationcontrollers", rc, NULL, NULL, 0},
                 "['obj',1,0,0," AGE ",'a,b','x:1,y','a=1']");
}

static void workloads_show_their_progress(void **state)
{
    (void)state;
    mem_auto char *set = mem_printf(
        "{'metadata':{},'spec':{'replicas':3,'selector':{'matchLabels':{'a':'1'}},%s}}", template);
    assert_cells((struct given){"deployments.apps", set,
                                "{'readyReplicas':2,'updatedReplicas':1,'availableReplicas':2}",
                                NULL, 0},
                 "['obj','2/3',1,2," AGE ",'a','x:1','a=1']");
    assert_cells((struct given){"statefulsets.apps", set, NULL, NULL, 0},
                 "['obj','0/3'," AGE ",'a','x:1']");
    assert_cells((struct given){"daemonsets.apps", set, "{'desiredNumberScheduled':4}", NULL, 0},
                 "['obj',4,0,0,0,0,'<none>'," AGE ",'a','x:1','a=1']");
    mem_auto char *job = mem_printf("{'metadata':{},'spec':{'completions':2,%s}}", template);
    assert_cells((struct given){"jobs.batch", job,
                                "{'succeeded':1,'startTime':'1970-01-12T13:46:30Z'}", NULL, 0},
                 "['obj','Running','1/2','10s'," AGE ",'a','x:1','<none>']");
    mem_auto char *crowd = mem_printf("{'metadata':{},'spec':{'parallelism':3,%s}}", template);
    assert_cells((struct given){"jobs.batch", crowd, NULL, NULL, 0},
                 "['obj','Running','0/1 of 3',''," AGE ",'a','x:1','<none>']");
    mem_auto char *cron = mem_printf(
        "{'metadata':{},'spec':{'schedule':'@daily','timeZone':'Europe/Berlin','suspend':false,"
        "'jobTemplate':{'spec':{%s}}}}",
        template);
    assert_cells((struct given){"cronjobs.batch", cron, NULL, NULL, 0},
                 "['obj','@daily','Europe/Berlin','False',0,'<none>'," AGE ",'a','x:1','<none>']");
}

static void jobs_say_how_they_are(void **state)
{
    (void)state;
    static const struct {
        const char *conditions;
        int64_t deleted;
        const char *want;
    } cases[] = {
        {"", 0, "Running"},
        {"", NOW, "Terminating"},
        {"{'type':'Suspended','status':'True'}", 0, "Suspended"},
        {"{'type':'Suspended','status':'False'}", 0, "Running"},
        {"{'type':'FailureTarget','status':'True'}", 0, "FailureTarget"},
        {"{'type':'FailureTarget','status':'True'},{'type':'Failed','status':'True'}", 0, "Failed"},
        {"{'type':'SuccessCriteriaMet','status':'True'},{'type':'Complete','status':'True'}", NOW,
         "Complete"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *status = mem_printf("{'conditions':[%s]}", cases[i].conditions);
        mem_auto char *want =
            mem_printf("['obj','%s','0/1',''," AGE ",'','','<none>']", cases[i].want);
        assert_cells((struct given){"jobs.batch", "{'metadata':{},'spec':{}}", status, NULL,
                                    cases[i].deleted},
                     want);
    }
}

static void autoscalers_show_target_and_metrics(void **state)
{
    (void)state;
    assert_cells((struct given){"horizontalpodautoscalers.autoscaling",
                                "{'metadata':{},'spec':{'scaleTargetRef':{'kind':'Deployment',"
                                "'name':'d'},'minReplicas':1,'maxReplicas':9,"
                                "'metrics':[{'type':'Resource','resource':{'name':'cpu','target':"
                                "{'type':'Utilization','averageUtilization':80}}},{'type':'Pods',"
                                "'pods':{'target':{'type':'AverageValue','averageValue':'5'}}}]}}",
                                "{'currentMetrics':[{'type':'Resource','resource':{'current':"
                                "{'averageUtilization':7}}}]}",
                                NULL, 0},
                 "['obj','Deployment/d','cpu: 7%/80%, <unknown>/5','1',9,0," AGE "]");
#define AVERAGE(source, field)                                                                     \
    "{'type':'" source "','" field "':{'target':{'type':'AverageValue','averageValue':'5'}}}"
    assert_cells(
        (struct given){
            "horizontalpodautoscalers.autoscaling",
            "{'metadata':{},'spec':{'metrics':[" AVERAGE("External", "external") "," AVERAGE(
                "Pods", "pods") "," AVERAGE("Pods", "pods") "," AVERAGE("Pods", "pods") "]}}",
            NULL, NULL, 0},
        "['obj','/','<unknown>/5 (avg), <unknown>/5 + 2 more...','<unset>',0,0," AGE "]");
}

static void revisions_name_their_owner(void **state)
{
    (void)state;
    assert_cells((struct given){"controllerrevisions.apps",
                                "{'metadata':{'ownerReferences':[{'apiVersion':'apps/v1','kind':"
                                "'StatefulSet','name':'w','controller':true}]},'revision':3}",
                                NULL, NULL, 0},
                 "['obj','statefulset.apps/w',3," AGE "]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replicasets_and_controllers_count_replicas),
        cmocka_unit_test(workloads_show_their_progress),
        cmocka_unit_test(jobs_say_how_they_are),
        cmocka_unit_test(autoscalers_show_target_and_metrics),
        cmocka_unit_test(revisions_name_their_owner),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
