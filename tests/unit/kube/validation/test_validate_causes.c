/* The causes of wrong objects, kind by kind: field, reason and message. */
#include "kube/validation/validate_helper.h"

#define M "{'metadata':{'name':'x'},"

static void zero_values_count_as_missing(void **state)
{
    (void)state;
    static const char good[] = "{'metadata':{'name':'x','clusterName':'c'},'spec':{"
                               "'persistentVolumeReclaimPolicy':'','mountOptions':[],'capacity':"
                               "{'storage':'1Gi'},'accessModes':['ReadWriteOnce'],'hostPath':{"
                               "'path':'/a'}}}";
    assert_causes("persistentvolumes", good, NULL, "");
    assert_cause("persistentvolumeclaims",
                 M "'spec':{'volumeMode':'','accessModes':['ReadWriteOnce'],'resources':{"
                   "'requests':{'storage':'1Gi'}}}}",
                 NULL, "spec.volumeMode|FieldValueNotSupported|Unsupported value: \"\"");
}

static void each_kind_reports_its_causes(void **state)
{
    (void)state;
    static const struct {
        const char *kind, *doc, *want;
    } cases[] = {
        {"services", M "'spec':{'ports':[{'port':1}],'externalIPs':['1.2.3.4','x']}}",
         "spec.externalIPs[1]|FieldValueInvalid"},
        {"services", M "'spec':{'ports':[{'port':1}],'loadBalancerSourceRanges':['10.0.0.0/8']}}",
         "spec.LoadBalancerSourceRanges|FieldValueForbidden"},
        {"endpoints", M "'subsets':[{'addresses':[{'ip':'1.2.3.4','hostname':'A_'}]}]}",
         "subsets[0].addresses[0].hostname|FieldValueInvalid"},
        {"endpointslices.discovery.k8s.io",
         M "'addressType':'IPv4','endpoints':[{'addresses':['::1']}]}",
         "endpoints[0].addresses[0]|FieldValueInvalid|Invalid value: \"::1\": must be an IPv4"},
        {"endpoints", M "'subsets':[{'addresses':[{}]}]}",
         "subsets[0].addresses[0].ip|FieldValueInvalid|Invalid value: \"\": must be a valid IP"},
        {"services", M "'spec':{'type':'LoadBalancer','loadBalancerSourceRanges':['::/0','x']}}",
         "spec.LoadBalancerSourceRanges[1]|FieldValueInvalid|Invalid value: \"x\": must be a valid "
         "CIDR"},
        {"horizontalpodautoscalers.autoscaling",
         M "'spec':{'behavior':{'scaleUp':{'stabilizationWindowSeconds':-1}}}}",
         "Invalid value: -1: must be greater than or equal to zero\n"},
        {"horizontalpodautoscalers.autoscaling",
         M "'spec':{'behavior':{'scaleUp':{'stabilizationWindowSeconds':3601}}}}",
         "Invalid value: 3601: must be less than or equal to 3600\n"},
        {"endpointslices.discovery.k8s.io",
         M "'addressType':'IPv4','ports':[{'port':1},{'port':2}]}",
         "ports[1].name|FieldValueDuplicate|Duplicate value: \"\""},
        {"ingressclasses.networking.k8s.io", M "'spec':{'controller':'x'}}",
         "spec.controller|FieldValueInvalid|Invalid value: \"x\": must be a domain-prefixed path"},
        {"ingresses.networking.k8s.io",
         M "'spec':{'rules':[{'http':{'paths':[{'path':'/',"
           "'pathType':'Exact'}]}}]}}",
         "spec.rules[0].http.paths[0].backend|FieldValueInvalid|Invalid value: \"\": resource or "},
        {"horizontalpodautoscalers.autoscaling",
         M "'spec':{'maxReplicas':1,'scaleTargetRef':{'kind':'a/b','name':'c'}}}",
         "spec.scaleTargetRef.kind|FieldValueInvalid|Invalid value: \"a/b\": may not contain '/'"},
        {"horizontalpodautoscalers.autoscaling",
         M "'spec':{'behavior':{'scaleUp':{'selectPolicy':'Best'}}}}",
         "spec.behavior.scaleUp.selectPolicy|FieldValueNotSupported"},
        {"horizontalpodautoscalers.autoscaling",
         M "'spec':{'metrics':[{'type':'Pods','pods':{'target':{'type':'Value'}}}]}}",
         "spec.metrics[0].pods.metric.name|FieldValueRequired|Required value: must specify a "
         "metric"},
        {"limitranges", M "'spec':{'limits':[{'type':'Box'}]}}",
         "spec.limits[0].type|FieldValueInvalid|Invalid value: \"Box\": must be a standard limit"},
        {"validatingwebhookconfigurations.admissionregistration.k8s.io",
         M "'webhooks':[{'name':'a.b.c','rules':[{'operations':['*','CREATE']}]}]}",
         "webhooks[0].rules[0].operations|FieldValueInvalid|Invalid value: [\"*\",\"CREATE\"]: if "
         "'*' is present, must not specify other operations"},
        {"validatingwebhookconfigurations.admissionregistration.k8s.io",
         M "'webhooks':[{'name':'a.b.c','clientConfig':{'url':'http://x'}}]}",
         "webhooks[0].clientConfig.url|FieldValueInvalid"},
        {"validatingwebhookconfigurations.admissionregistration.k8s.io",
         M "'webhooks':[{'name':'a.b.c','sideEffects':'Maybe'}]}",
         "webhooks[0].sideEffects|FieldValueNotSupported"},
        {"apiservices.apiregistration.k8s.io", M "'spec':{'group':'a.b','version':'v1'}}",
         "metadata.name|FieldValueInvalid|Invalid value: \"x\": must be `spec.version+\".\"+spec."
         "group`: \"v1.a.b\""},
        {"flowschemas.flowcontrol.apiserver.k8s.io",
         M "'spec':{'rules':[{'subjects':[{'kind':'User'}]}]}}",
         "spec.rules[0].subjects[0].user|FieldValueRequired|Required value: user is required when"},
        {"resourcequotas", M "'spec':{'hard':{'pods':'100m'}}}",
         "spec.hard[pods]|FieldValueInvalid|Invalid value: \"100m\": must be an integer"},
        {"persistentvolumes", M "'spec':{'nfs':{},'capacity':{'storage':'0'}}}",
         "spec.capacity[storage]|FieldValueInvalid|Invalid value: \"0\": must be greater than "
         "zero"},
        {"persistentvolumes",
         M "'spec':{'csi':{'driver':'d','volumeHandle':'h','nodePublishSecretRef':{'name':'s'}}}}",
         "spec.csi.nodePublishSecretRef.namespace|FieldValueRequired"},
        {"persistentvolumes", M "'spec':{'iscsi':{'targetPortal':'p','iqn':'x'}}}",
         "spec.iscsi.iqn|FieldValueInvalid|Invalid value: \"x\": must be valid format\n"},
        {"flowschemas.flowcontrol.apiserver.k8s.io",
         "{'metadata':{'name':'exempt'},'spec':{'priorityLevelConfiguration':{'name':'x'}}}",
         "spec of 'exempt' must equal the fixed value"},
        {"prioritylevelconfigurations.flowcontrol.apiserver.k8s.io",
         M "'spec':{'type':'Limited','limited':{'limitResponse':{'type':'Queue','queuing':{"
           "'queues':5,'handSize':6}}}}}",
         "spec.limited.limitResponse.queuing.handSize|FieldValueInvalid|Invalid value: 6: should "},
        {"volumeattachments.storage.k8s.io", M "'spec':{'attacher':'a','nodeName':'n'}}",
         "spec.source|FieldValueRequired"},
        {"certificatesigningrequests.certificates.k8s.io",
         M "'spec':{'request':'"
           "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCmVBPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo='}}",
         "spec.request|FieldValueInvalid"}, /* a certificate */
        {"podsecuritypolicies.policy", M "'spec':{'volumes':['configmap']}}",
         "spec.volumes[0]|FieldValueNotSupported|Unsupported value: \"configmap\""},
        {"flowschemas.flowcontrol.apiserver.k8s.io", M "'status':{'conditions':[{}]}}",
         "status.conditions[0].type|FieldValueRequired|Required value: must not be empty"},
        {"podsecuritypolicies.policy", "{'metadata':{'name':'x'}}",
         "spec.seLinux.rule|FieldValueNotSupported|Unsupported value: \"\""},
        {"events",
         "{'metadata':{'name':'x','namespace':'a'},'involvedObject':{'namespace':'a'},"
         "'eventTime':'2026-01-01T00:00:00.000000Z'}",
         "action|FieldValueRequired"},
        {"events", M "'involvedObject':{},'eventTime':'2026-01-01T00:00:00.000000Z'}",
         "reportingComponent|FieldValueRequired"},
        {"secrets", M "'type':'kubernetes.io/ssh-auth','data':{'ssh-privatekey':''}}",
         "data[ssh-privatekey]|FieldValueRequired"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause(cases[i].kind, cases[i].doc, NULL, cases[i].want);
}

static void only_the_type_of_the_exempt_level_is_fixed(void **state)
{
    (void)state;
    static const char kind[] = "prioritylevelconfigurations.flowcontrol.apiserver.k8s.io";
    assert_causes(
        kind,
        "{'metadata':{'name':'exempt'},'spec':{'type':'Exempt','exempt':{'lendablePercent':5}}}",
        NULL, "");
    assert_cause(kind, "{'metadata':{'name':'exempt'},'spec':{'type':'Limited'}}", NULL,
                 "spec of 'exempt' must equal the fixed value");
}

static void allocated_values_are_immutable(void **state)
{
    (void)state;
    assert_cause("nodes", M "'spec':{'podCIDR':'10.1.0.0/24'}}",
                 M "'spec':{'podCIDR':'10.2.0.0/24','podCIDRs':['10.2.0.0/24']}}",
                 "spec.podCIDRs|FieldValueForbidden");
    assert_cause(
        "storageclasses.storage.k8s.io", M "'provisioner':'b'}", M "'provisioner':'a'}",
        "provisioner|FieldValueForbidden|Forbidden: updates to provisioner are forbidden.");
}

static void equivalent_values_are_no_change(void **state)
{
    (void)state;
#define SCOPES(list) M "'spec':{'hard':{'pods':'1'},'scopes':[" list "]}}"
#define CLAIMS(status)                                                                             \
    M "'spec':{'selector':{'matchLabels':{'a':'1'}},'template':{'metadata':{'labels':{'a':'1'}},"  \
      "'spec':{" GOOD "}},'volumeClaimTemplates':[{'metadata':{'name':'c'}" status "}]}}"
    const char *twice = "'webhooks':[{'name':'a.b.c'},{'name':'a.b.c'}]}";
    const char *hooks = "mutatingwebhookconfigurations.admissionregistration.k8s.io";
    assert_causes("resourcequotas", SCOPES("'BestEffort','Terminating'"),
                  SCOPES("'Terminating','BestEffort'"), "");
    assert_cause("resourcequotas", SCOPES("'BestEffort'"), SCOPES("'Terminating'"),
                 "spec.scopes|FieldValueInvalid");
    assert_causes("statefulsets.apps", CLAIMS(",'status':{}"), CLAIMS(""), "");
    assert_cause("statefulsets.apps", CLAIMS(",'spec':{'volumeName':'v'}"), CLAIMS(""),
                 "spec|FieldValueForbidden");
    for (int beta = 0; beta < 2; beta++) {
        mem_auto char *doc = mem_printf("{'apiVersion':'admissionregistration.k8s.io/v1%s',"
                                        "'metadata':{'name':'x'},%s",
                                        beta ? "beta1" : "", twice);
        struct causes causes = validated(hooks, doc, NULL);
        bool told = false;
        for (size_t i = 0; i < causes.count; i++)
            told |= !strcmp(causes.items[i].reason, "FieldValueDuplicate");
        assert_int_equal(told, !beta);
        causes_free(&causes);
    }
}

static void signing_requests_are_pem_blocks(void **state)
{
    static const char request[] =
        M "'spec':{'request':'"
          "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KZUE9PQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFV"
          "RVNULS0tLS0K','signerName':'a.b/c','usages':['any']}}";
    (void)state;
    assert_causes("certificatesigningrequests.certificates.k8s.io", request, NULL, "");
}

static void beta_ingresses_are_unchecked_below_a_wildcard(void **state)
{
    (void)state;
#define RULE(host)                                                                                 \
    "'metadata':{'name':'x'},'spec':{'rules':[{'host':'" host "','http':{'paths':[{'path':'all',"  \
    "'pathType':'Prefix','backend':{'service':{'name':'s','port':{'number':80}}}}]}}]}}"
    const char *kind = "ingresses.networking.k8s.io", *beta = "networking.k8s.io/v1beta1";
    const char *wrong = "spec.rules[0].http.paths[0].path|FieldValueInvalid";
    mem_auto char *star = mem_printf("{'apiVersion':'%s'," RULE("*.a.b"), beta);
    mem_auto char *plain = mem_printf("{'apiVersion':'%s'," RULE("a.b"), beta);
    assert_causes(kind, star, NULL, "");
    assert_cause(kind, plain, NULL, wrong);
    assert_cause(kind, "{" RULE("*.a.b"), NULL, wrong);
}

static void assert_status(const char *kind, const char *status, const char *want)
{
    mem_auto char *doc = mem_printf(M "'status':{%s}}", status);
    struct causes causes = validated_part(kind, "status", doc, "{'metadata':{'name':'x'}}");
    struct buf text buf_auto = BUF_INIT;
    for (size_t i = 0; i < causes.count; i++)
        if (str_starts(str_of(causes.items[i].field), "status"))
            buf_printf(&text, "%s|%s\n", causes.items[i].field, causes.items[i].message);
    causes_free(&causes);
    assert_string_equal(text.len ? text.data : "", want);
}

static void replica_counts_are_consistent(void **state)
{
    (void)state;
    assert_status("deployments.apps", "'replicas':3,'readyReplicas':2,'unavailableReplicas':4", "");
    assert_status("deployments.apps", "'replicas':3,'readyReplicas':2,'availableReplicas':3",
                  "status.availableReplicas|Invalid value: 3: cannot be greater than "
                  "readyReplicas\n");
    assert_status("statefulsets.apps", "'replicas':1,'currentReplicas':2",
                  "status.currentReplicas|Invalid value: 2: cannot be greater than "
                  "status.replicas\n");
    assert_status("jobs.batch", "'failed':-1",
                  "status.failed|Invalid value: -1: must be greater than or equal to 0\n"
                  "status.failed|Invalid value: -1: cannot decrease the failed counter\n");
    assert_status("daemonsets.apps", "'numberReady':1", "");
}

#define DRIVERS(driver)  M "'spec':{'drivers':[{'nodeID':'n'," driver "}]}}"
#define ATTACHES(driver) "'spec':{'attacher':'" driver "','nodeName':'n','source':{" VOLUME "}}}"
#define VOLUME           "'persistentVolumeName':'v'"

static void registered_storage_drivers_are_immutable(void **state)
{
    (void)state;
    const char *nodes = "csinodes.storage.k8s.io", *attached = "volumeattachments.storage.k8s.io";
    assert_causes(nodes, DRIVERS("'name':'Big.example.com'"), NULL, "");
    assert_cause(nodes, DRIVERS("'name':'a b'"), NULL, "spec.drivers[0].name|FieldValueInvalid");
    assert_cause(nodes, DRIVERS("'name':'a','topologyKeys':['k','k']"), NULL,
                 "spec.drivers[0]|FieldValueDuplicate|Duplicate value: \"k\"");
    assert_causes(nodes, DRIVERS("'name':'b'"), DRIVERS("'name':'a'"), "");
    assert_causes(nodes, DRIVERS("'name':'a','allocatable':{'count':3}"), DRIVERS("'name':'a'"),
                  "");
    assert_cause(nodes, DRIVERS("'name':'a','topologyKeys':['k']"), DRIVERS("'name':'a'"),
                 "spec.drivers|FieldValueInvalid");
    assert_causes(attached, M ATTACHES("Big.example.com"), NULL, "");
    assert_cause(attached, M ATTACHES("a b"), NULL, "spec.attacher|FieldValueInvalid");
    assert_causes(attached,
                  "{'apiVersion':'storage.k8s.io/v1beta1','metadata':{'name':'x'}," ATTACHES("a b"),
                  NULL, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(zero_values_count_as_missing),
        cmocka_unit_test(each_kind_reports_its_causes),
        cmocka_unit_test(only_the_type_of_the_exempt_level_is_fixed),
        cmocka_unit_test(allocated_values_are_immutable),
        cmocka_unit_test(equivalent_values_are_no_change),
        cmocka_unit_test(signing_requests_are_pem_blocks),
        cmocka_unit_test(beta_ingresses_are_unchecked_below_a_wildcard),
        cmocka_unit_test(replica_counts_are_consistent),
        cmocka_unit_test(registered_storage_drivers_are_immutable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
