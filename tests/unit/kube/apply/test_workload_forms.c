/* One full example of each workload kind, as manifests of today have it: it survives JSON, protobuf
 * and server-side apply unchanged. */
#include "kube/apply/apply.h"
#include "kube/protobuf/protobuf.h"
#include "proto/document_helper.h"
#include "proto/schema/schema_prune.h"

#define OBJECT(version, kind, spec, status)                                                        \
    "{'apiVersion':'" version "','kind':'" kind                                                    \
    "','metadata':{'name':'x','namespace':'default'},'spec':{" spec "},'status':{" status "}}"
#define LABELS "{'matchLabels':{'app':'x'}}"
#define SELECT "'selector':" LABELS ","
#define POD                                                                                        \
    "'containers':[{'name':'c','image':'i'}],'schedulingGates':[{'name':'example.com/quota'}],"    \
    "'topologySpreadConstraints':[{'maxSkew':1,'topologyKey':'zone','whenUnsatisfiable':"          \
    "'DoNotSchedule','labelSelector':" LABELS ",'minDomains':3,'nodeAffinityPolicy':'Honor',"      \
    "'nodeTaintsPolicy':'Ignore','matchLabelKeys':['pod-template-hash']}],"                        \
    "'affinity':{'podAntiAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':[{"           \
    "'topologyKey':'zone','labelSelector':" LABELS ",'namespaceSelector':{},"                      \
    "'matchLabelKeys':['a'],'mismatchLabelKeys':['b']}]}}"
#define TEMPLATE "'template':{'metadata':{'labels':{'app':'x'}},'spec':{" POD "}}"
#define TIME     "'2030-01-01T00:00:00Z'"
#define TRUE_IS(type)                                                                              \
    "'conditions':[{'type':'" type "','status':'True','reason':'R','message':'m',"                 \
    "'lastTransitionTime':" TIME "}]"
#define JOB                                                                                        \
    "'completionMode':'Indexed','completions':5,'parallelism':2,'suspend':false,"                  \
    "'backoffLimit':6,'backoffLimitPerIndex':0,'maxFailedIndexes':1,'activeDeadlineSeconds':9,"    \
    "'ttlSecondsAfterFinished':0,'podReplacementPolicy':'Failed','managedBy':'example.com/q',"     \
    "'podFailurePolicy':{'rules':[{'action':'FailIndex','onExitCodes':{'containerName':'c',"       \
    "'operator':'In','values':[1,2]}},{'action':'Ignore','onPodConditions':[{'type':"              \
    "'DisruptionTarget','status':'True'}]}]},'successPolicy':{'rules':[{'succeededIndexes':"       \
    "'0,2-4','succeededCount':2}]}," TEMPLATE

static const char *const examples[] = {
    OBJECT("v1", "Pod", POD,
           "'phase':'Pending','observedGeneration':2,'conditions':[{'type':'PodScheduled','status':"
           "'False','reason':'SchedulingGated','observedGeneration':2}]"),
    OBJECT("apps/v1", "Deployment",
           SELECT
           "'replicas':3,'minReadySeconds':1,'paused':true,'revisionHistoryLimit':0,"
           "'progressDeadlineSeconds':60,'strategy':{'type':'RollingUpdate','rollingUpdate':{"
           "'maxSurge':'25%','maxUnavailable':0}}," TEMPLATE,
           "'replicas':3,'updatedReplicas':1,'readyReplicas':3,'availableReplicas':3,"
           "'unavailableReplicas':1,'terminatingReplicas':0,'observedGeneration':4,"
           "'collisionCount':1," TRUE_IS("Available")),
    OBJECT("apps/v1", "ReplicaSet", SELECT "'replicas':3,'minReadySeconds':1," TEMPLATE,
           "'replicas':3,'fullyLabeledReplicas':3,'readyReplicas':3,'availableReplicas':3,"
           "'terminatingReplicas':0,'observedGeneration':4," TRUE_IS("ReplicaFailure")),
    OBJECT("apps/v1", "StatefulSet",
           SELECT
           "'replicas':3,'serviceName':'x','podManagementPolicy':'Parallel',"
           "'minReadySeconds':1,'revisionHistoryLimit':2,'ordinals':{'start':1},"
           "'persistentVolumeClaimRetentionPolicy':{'whenDeleted':'Delete','whenScaled':"
           "'Retain'},'updateStrategy':{'type':'RollingUpdate','rollingUpdate':{'partition':1,"
           "'maxUnavailable':2}}," TEMPLATE,
           "'replicas':3,'readyReplicas':3,'availableReplicas':2,'currentReplicas':1,"
           "'updatedReplicas':2,'currentRevision':'a','updateRevision':'b','observedGeneration':4,"
           "'collisionCount':0"),
    OBJECT("apps/v1", "DaemonSet",
           SELECT
           "'minReadySeconds':1,'revisionHistoryLimit':2,'updateStrategy':{'type':"
           "'RollingUpdate','rollingUpdate':{'maxSurge':'10%','maxUnavailable':0}}," TEMPLATE,
           "'currentNumberScheduled':1,'desiredNumberScheduled':2,'numberMisscheduled':0,"
           "'numberReady':1,'updatedNumberScheduled':1,'numberAvailable':1,'numberUnavailable':1,"
           "'observedGeneration':4"),
    OBJECT("batch/v1", "Job", JOB,
           "'active':1,'ready':0,'terminating':0,'succeeded':2,'failed':1,'startTime':" TIME
           ",'completedIndexes':'0,2','failedIndexes':'1','uncountedTerminatedPods':{'succeeded':["
           "'u1'],'failed':['u2']}," TRUE_IS("SuccessCriteriaMet")),
    OBJECT("batch/v1", "CronJob",
           "'schedule':'@daily','timeZone':'Europe/Berlin','suspend':false,'concurrencyPolicy':"
           "'Forbid','startingDeadlineSeconds':0,'successfulJobsHistoryLimit':0,"
           "'failedJobsHistoryLimit':0,'jobTemplate':{'spec':{" JOB "}}",
           "'lastScheduleTime':" TIME ",'lastSuccessfulTime':" TIME),
    OBJECT("autoscaling/v2", "HorizontalPodAutoscaler",
           "'scaleTargetRef':{'apiVersion':'apps/v1','kind':'Deployment','name':'x'},"
           "'minReplicas':1,'maxReplicas':9,'metrics':[{'type':'ContainerResource',"
           "'containerResource':{'name':'cpu','container':'c','target':{'type':'Utilization',"
           "'averageUtilization':50}}}],'behavior':{'scaleDown':{'selectPolicy':'Min','tolerance':"
           "'50m','stabilizationWindowSeconds':0,'policies':[{'type':'Pods','value':1,"
           "'periodSeconds':60}]}}",
           "'currentReplicas':1,'desiredReplicas':2,'lastScaleTime':" TIME
           ",'observedGeneration':4," TRUE_IS("AbleToScale")),
    OBJECT("policy/v1", "PodDisruptionBudget",
           SELECT "'minAvailable':'50%','unhealthyPodEvictionPolicy':'AlwaysAllow'",
           "'currentHealthy':2,'desiredHealthy':1,'disruptionsAllowed':1,'expectedPods':2,"
           "'observedGeneration':4,'disruptedPods':{'p':" TIME "},'conditions':[{'type':"
           "'DisruptionAllowed','status':'True','reason':'SufficientPods','message':'',"
           "'observedGeneration':4,'lastTransitionTime':" TIME "}]"),
    "{'apiVersion':'apps/v1','kind':'ControllerRevision','metadata':{'name':'x','namespace':"
    "'default'},'revision':3,'data':{'spec':{'template':{'$patch':'replace','spec':{" POD "}}}}}",
};
enum { EXAMPLES = sizeof examples / sizeof *examples };

static const struct kind_version *version_of(struct mp doc)
{
    const struct kind_version *v = NULL;
    kind_by_gvk(mp_str(mp_get(doc, "apiVersion")), mp_str(mp_get(doc, "kind")), &v);
    assert_non_null(v);
    return v;
}

static void json_has_no_unknown_field(void **state)
{
    (void)state;
    for (size_t i = 0; i < EXAMPLES; i++) {
        buf_auto struct buf doc = doc_of(examples[i]), pruned = BUF_INIT, text = BUF_INIT;
        struct causes unknown = {0};
        struct error err = {0};
        if (schema_prune(version_of(doc_mp(&doc))->type, doc_mp(&doc), &pruned, &unknown, &err))
            fail_msg("%s", err.text);
        if (unknown.count) fail_msg("unknown field %s", unknown.items[0].field);
        json_write(doc_mp(&pruned), &text);
        assert_doc(doc_mp(&pruned), examples[i]);
        assert_doc(doc_mp(&pruned), text.data);
    }
}

static void protobuf_keeps_every_field(void **state)
{
    (void)state;
    for (size_t i = 0; i < EXAMPLES; i++) {
        buf_auto struct buf doc = doc_of(examples[i]), bytes = BUF_INIT, back = BUF_INIT;
        struct error err = {0};
        assert_true(protobuf_encode(doc_mp(&doc), &bytes));
        if (protobuf_decode((struct str){bytes.data, bytes.len}, NULL, &back, &err))
            fail_msg("%s", err.text);
        assert_doc(doc_mp(&back), examples[i]);
    }
}

/* Applied to nothing, then again: the object is the configuration, and the second time changes
 * neither it nor who owns what. */
static void apply_keeps_every_field(void **state)
{
    (void)state;
    for (size_t i = 0; i < EXAMPLES; i++) {
        buf_auto struct buf doc = doc_of(examples[i]), first = BUF_INIT, again = BUF_INIT;
        buf_auto struct buf managed = BUF_INIT, managed_again = BUF_INIT;
        struct mp config = doc_mp(&doc);
        struct causes conflicts = {0};
        struct error err = {0};
        struct apply a = {.writer = {.type = version_of(config)->type,
                                     .manager = STR("me"),
                                     .api_version = mp_str(mp_get(config, "apiVersion")),
                                     .now_s = 1700000000},
                          .config = config};
        assert_int_equal(apply_config(&a, &first, &managed, &conflicts, &err), 0);
        assert_doc(doc_mp(&first), examples[i]);
        a.live = doc_mp(&first);
        a.writer.manager = STR("you");
        assert_int_equal(apply_config(&a, &again, &managed_again, &conflicts, &err), 0);
        assert_doc(doc_mp(&again), examples[i]);
        assert_true(mp_same(mp_get(mp_at(doc_mp(&managed), 0), "fieldsV1"),
                            mp_get(mp_at(doc_mp(&managed_again), 0), "fieldsV1")));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(json_has_no_unknown_field),
        cmocka_unit_test(protobuf_keeps_every_field),
        cmocka_unit_test(apply_keeps_every_field),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
