/* Conversion of each version to the stored form and back. */
#include "kube/conversion/convert_helper.h"
#include "kube/defaults/defaults.h"

static void events_of_both_groups_share_one_stored_form(void **state)
{
    static const char *const versions[] = {"events.k8s.io/v1", "events.k8s.io/v1beta1"};
    (void)state;
    for (size_t i = 0; i < 2; i++)
        assert_both_ways(
            versions[i], "Event",
            "{'metadata':{'name':'e'},'note':'n','reason':'r','type':'Normal','action':'a',"
            "'regarding':{'kind':'Pod','name':'p'},'related':{'kind':'Node'},"
            "'reportingController':'c','reportingInstance':'i','deprecatedCount':3,"
            "'deprecatedSource':{'component':'k'},'eventTime':'2020-01-01T00:00:00.000001Z',"
            "'deprecatedFirstTimestamp':'2020-01-01T00:00:00Z',"
            "'deprecatedLastTimestamp':'2020-01-01T00:00:01Z',"
            "'series':{'count':2,'lastObservedTime':'2020-01-01T00:00:00.000002Z'}}",
            "{'metadata':{'name':'e'},'message':'n','reason':'r','type':'Normal','action':'a',"
            "'involvedObject':{'kind':'Pod','name':'p'},'related':{'kind':'Node'},"
            "'reportingComponent':'c','reportingInstance':'i','count':3,"
            "'source':{'component':'k'},'eventTime':'2020-01-01T00:00:00.000001Z',"
            "'firstTimestamp':'2020-01-01T00:00:00Z','lastTimestamp':'2020-01-01T00:00:01Z',"
            "'series':{'count':2,'lastObservedTime':'2020-01-01T00:00:00.000002Z'}}");
}

#define RULES(backend)                                                                             \
    "'rules':[{'host':'h','http':{'paths':[{'path':'/','pathType':'Prefix','backend':{" backend    \
    "}}]}}]"

static void ingress_backends_are_converted(void **state)
{
    static const char *const versions[] = {"networking.k8s.io/v1beta1", "extensions/v1beta1"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_both_ways(versions[i], "Ingress",
                         "{'spec':{'backend':{'serviceName':'s','servicePort':80}," RULES(
                             "'serviceName':'t','servicePort':'http'") "}}",
                         "{'spec':{'defaultBackend':{'service':{'name':'s','port':{'number':80}}"
                         "}," RULES("'service':{'name':'t','port':{'name':'http'}}") "}}");
        assert_both_ways(versions[i], "Ingress",
                         "{'spec':{'backend':{'resource':{'kind':'B','name':'b'}}}}",
                         "{'spec':{'defaultBackend':{'resource':{'kind':'B','name':'b'}}}}");
        /* As Kubernetes itself shows it. */
        assert_stored(versions[i], "Ingress",
                      "{'spec':{'backend':{'resource':{'kind':'B','name':'b'},'servicePort':0}}}",
                      "{'spec':{'defaultBackend':{'resource':{'kind':'B','name':'b'}}}}");
    }
}

static void endpoint_topology_is_converted(void **state)
{
    (void)state;
    assert_both_ways("discovery.k8s.io/v1beta1", "EndpointSlice",
                     "{'addressType':'IPv4','endpoints':[{'addresses':['1.2.3.4'],'nodeName':'n',"
                     "'topology':{'a/b':'c','topology.kubernetes.io/zone':'z',"
                     "'kubernetes.io/hostname':'n'}}],'ports':[{'port':80}]}",
                     "{'addressType':'IPv4','endpoints':[{'addresses':['1.2.3.4'],'nodeName':'n',"
                     "'zone':'z','deprecatedTopology':{'a/b':'c'}}],'ports':[{'port':80}]}");
    assert_both_ways("discovery.k8s.io/v1beta1", "EndpointSlice",
                     "{'addressType':'IPv4','endpoints':[{'addresses':['1.2.3.4'],"
                     "'topology':{'kubernetes.io/hostname':'other'}}]}",
                     "{'addressType':'IPv4','endpoints':[{'addresses':['1.2.3.4'],"
                     "'deprecatedTopology':{'kubernetes.io/hostname':'other'}}]}");
}

#define BEHAVIOR "{'scaleUp':{'stabilizationWindowSeconds':5}}"

static void metrics_of_v2beta1_are_converted(void **state)
{
    (void)state;
    assert_both_ways(
        "autoscaling/v2beta1", "HorizontalPodAutoscaler",
        "{'spec':{'maxReplicas':3,'metrics':["
        "{'type':'Resource','resource':{'name':'cpu','targetAverageUtilization':7}},"
        "{'type':'Pods','pods':{'metricName':'m','selector':{'matchLabels':{'a':'b'}},"
        "'targetAverageValue':'5'}},"
        "{'type':'Object','object':{'target':{'kind':'K','name':'n'},'metricName':'m',"
        "'targetValue':'6'}},"
        "{'type':'External','external':{'metricName':'m','targetValue':'1'}}]},"
        "'status':{'currentMetrics':[{'type':'Object','object':{'target':{'kind':'K','name':'n'},"
        "'metricName':'m','currentValue':'9'}}]}}",
        "{'spec':{'maxReplicas':3,'metrics':["
        "{'type':'Resource','resource':{'name':'cpu','target':{'averageUtilization':7}}},"
        "{'type':'Pods','pods':{'metric':{'name':'m','selector':{'matchLabels':{'a':'b'}}},"
        "'target':{'averageValue':'5'}}},"
        "{'type':'Object','object':{'describedObject':{'kind':'K','name':'n'},'metric':{'name':"
        "'m'},'target':{'value':'6'}}},"
        "{'type':'External','external':{'metric':{'name':'m'},'target':{'value':'1'}}}]},"
        "'status':{'currentMetrics':[{'type':'Object','object':{'describedObject':{'kind':'K',"
        "'name':'n'},'metric':{'name':'m'},'current':{'value':'9'}}}]}}");
}

static void an_autoscaler_keeps_newer_fields_in_annotations(void **state)
{
    const struct kind_version *v = version_of("autoscaling/v1", "HorizontalPodAutoscaler");
    static const char all[] =
        "{'metadata':{'name':'h','annotations':{'mine':'1'}},'spec':{'maxReplicas':3,'metrics':["
        "{'type':'Pods','pods':{'metric':{'name':'m'},'target':{'averageValue':'5'}}},"
        "{'type':'Resource','resource':{'name':'cpu','target':{'averageUtilization':7}}}],"
        "'behavior':" BEHAVIOR "},'status':{'currentReplicas':1,'desiredReplicas':2,"
        "'conditions':[{'type':'AbleToScale','status':'True'}],'currentMetrics':["
        "{'type':'Resource','resource':{'name':'cpu','current':{'averageUtilization':9}}}]}}";
    struct buf doc buf_auto = admitted(v->kind->versions, all), shown buf_auto = BUF_INIT,
                   back buf_auto = BUF_INIT;
    (void)state;
    convert_from_stored(v, doc_mp(&doc), &shown);
    struct mp old = doc_mp(&shown), annotations = mp_path(old, "metadata.annotations");
    assert_int_equal(mp_i64(mp_path(old, "spec.targetCPUUtilizationPercentage"), 0), 7);
    assert_int_equal(mp_i64(mp_path(old, "status.currentCPUUtilizationPercentage"), 0), 9);
    assert_int_equal(mp_path(old, "spec.metrics").type, MP_END);
    /* CPU is the only current metric, so it has no annotation. */
    assert_int_equal(annotations.count, 4);
    assert_true(mp_is(mp_get(annotations, "autoscaling.alpha.kubernetes.io/metrics"),
                      "[{\"type\":\"Pods\",\"pods\":{\"metricName\":\"m\","
                      "\"targetAverageValue\":\"5\"}}]"));
    struct str behavior = mp_str(mp_get(annotations, "autoscaling.alpha.kubernetes.io/behavior"));
    assert_true(str_starts(behavior, "{\"Scale")); /* field names as Kubernetes writes them there */
    convert_to_stored(v, old, &back);
    assert_doc(doc_mp(&back), all);
    struct buf beta buf_auto = BUF_INIT;
    v = version_of("autoscaling/v2beta1", "HorizontalPodAutoscaler");
    convert_from_stored(v, doc_mp(&doc), &beta);
    assert_int_equal(mp_path(doc_mp(&beta), "spec.behavior").type, MP_END);
    buf_clear(&back);
    convert_to_stored(v, doc_mp(&beta), &back);
    assert_doc(doc_mp(&back), all);
}

static void invalid_metrics_annotations_stay_annotations(void **state)
{
    static const char *const bad[] = {"[1", "{}", "[{\\\"type\\\":1}]", "[[]]", "7"};
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        char text[200];
        snprintf(text, sizeof text,
                 "{'metadata':{'annotations':{'autoscaling.alpha.kubernetes.io/metrics':'%s'}},"
                 "'spec':{'maxReplicas':1}}",
                 bad[i]);
        assert_both_ways("autoscaling/v1", "HorizontalPodAutoscaler", text, text);
    }
}

static void versions_with_the_stored_form_are_not_converted(void **state)
{
    (void)state;
    assert_false(convert_needed(version_of("batch/v1beta1", "CronJob")));
    assert_false(convert_needed(version_of("v1", "Event")));
    assert_false(convert_needed(version_of("v1", "Pod")));
    assert_false(convert_needed(version_of("autoscaling/v2beta2", "HorizontalPodAutoscaler")));
    assert_true(convert_needed(version_of("extensions/v1beta1", "Ingress")));
    assert_ptr_equal(version_of("v1", "Event")->kind,
                     version_of("events.k8s.io/v1", "Event")->kind);
}

static void assert_default(const char *api_version, const char *kind, const char *in,
                           const char *path, const char *want)
{
    const struct kind_version *v = version_of(api_version, kind);
    struct buf doc buf_auto = admitted(v, in), whole buf_auto = BUF_INIT;
    assert_true(convert_has_defaults(v));
    defaults_apply_version(v, doc_mp(&doc), &whole);
    struct mp got = doc_mp(&whole);
    if (got.type == MP_MAP && mp_get(got, "webhooks").type == MP_ARRAY)
        got = mp_at(mp_get(got, "webhooks"), 0);
    assert_doc(mp_path(got, path), want);
}

static void a_version_has_defaults_of_its_own(void **state)
{
    static const char hook[] = "{'webhooks':[{'name':'a.b.c','clientConfig':{'url':'https://x'}}]}";
    static const char group[] = "admissionregistration.k8s.io/v1beta1";
    (void)state;
    assert_default(group, "MutatingWebhookConfiguration", hook, "failurePolicy", "'Ignore'");
    assert_default(group, "ValidatingWebhookConfiguration", hook, "timeoutSeconds", "30");
    assert_default(group, "ValidatingWebhookConfiguration", hook, "sideEffects", "'Unknown'");
    assert_default("certificates.k8s.io/v1beta1", "CertificateSigningRequest",
                   "{'spec':{'request':'YQ=='}}", "spec.signerName",
                   "'kubernetes.io/legacy-unknown'");
}

static void assert_named(const char *api_version, const char *kind, const char *stored,
                         const char *want)
{
    struct buf name buf_auto = BUF_INIT;
    convert_field_name(version_of(api_version, kind), stored, &name);
    assert_string_equal(name.data, want);
}

static void errors_name_the_fields_of_the_version(void **state)
{
    (void)state;
    assert_named("events.k8s.io/v1", "Event", "involvedObject.namespace", "regarding.namespace");
    assert_named("extensions/v1beta1", "Ingress", "spec.rules[0].http.paths[1].backend.service",
                 "spec.rules[0].http.paths[1].backend.service");
    assert_named("networking.k8s.io/v1beta1", "Ingress", "spec.defaultBackend", "spec.backend");
    assert_named("networking.k8s.io/v1beta1", "Ingress", "spec.defaultBackend.service.name",
                 "spec.backend.serviceName");
    assert_named("networking.k8s.io/v1beta1", "Ingress", "metadata.annotations[a.b/c]",
                 "metadata.annotations[a.b/c]");
}

static void empty_selectors_of_budgets_are_converted(void **state)
{
    (void)state;
    const char *nothing = "{'spec':{'selector':{'matchExpressions':[{'key':'pdb.kubernetes.io/"
                          "deprecated-v1beta1-empty-selector-match','operator':'Exists'}]}}}";
    const char *all = "{'spec':{'selector':{'matchExpressions':[{'key':'pdb.kubernetes.io/"
                      "deprecated-v1beta1-empty-selector-match','operator':'DoesNotExist'}]}}}";
    const char *one = "{'spec':{'minAvailable':1,'selector':{'matchLabels':{'a':'b'}}}}";
    assert_both_ways("policy/v1beta1", "PodDisruptionBudget", "{'spec':{'selector':{}}}", nothing);
    assert_both_ways("policy/v1beta1", "PodDisruptionBudget", all, "{'spec':{'selector':{}}}");
    assert_both_ways("policy/v1beta1", "PodDisruptionBudget", one, one);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_of_both_groups_share_one_stored_form),
        cmocka_unit_test(ingress_backends_are_converted),
        cmocka_unit_test(endpoint_topology_is_converted),
        cmocka_unit_test(metrics_of_v2beta1_are_converted),
        cmocka_unit_test(an_autoscaler_keeps_newer_fields_in_annotations),
        cmocka_unit_test(invalid_metrics_annotations_stay_annotations),
        cmocka_unit_test(versions_with_the_stored_form_are_not_converted),
        cmocka_unit_test(a_version_has_defaults_of_its_own),
        cmocka_unit_test(empty_selectors_of_budgets_are_converted),
        cmocka_unit_test(errors_name_the_fields_of_the_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
