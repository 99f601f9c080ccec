/* The defaults of sparse documents. */
#include "kube/defaults/defaults.h"
#include "proto/document_helper.h"

static struct buf defaulted(const char *kind, const char *in)
{
    struct buf doc buf_auto = doc_of(in), out = BUF_INIT;
    const struct kind *k = kind_by_key(str_of(kind));
    assert_non_null(k);
    defaults_apply(k, doc_mp(&doc), &out);
    assert_true(mp_valid(out.data, out.len));
    return out;
}

static void assert_defaulted(const char *kind, const char *in, const char *want)
{
    struct buf out buf_auto = defaulted(kind, in);
    assert_doc(doc_mp(&out), want);
}

static void assert_defaulted_at(const char *kind, const char *in, const char *path,
                                const char *want)
{
    struct buf out buf_auto = defaulted(kind, in);
    assert_doc(mp_path(doc_mp(&out), path), want);
}

static void a_minimal_pod_gets_kubernetes_defaults(void **state)
{
    (void)state;
    assert_defaulted(
        "pods", "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c','image':'busybox'}]}}",
        "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c','image':'busybox',"
        "'imagePullPolicy':'Always','resources':{},'terminationMessagePath':'/dev/termination-log',"
        "'terminationMessagePolicy':'File'}],'dnsPolicy':'ClusterFirst','enableServiceLinks':true,"
        "'restartPolicy':'Always','schedulerName':'default-scheduler','securityContext':{},"
        "'terminationGracePeriodSeconds':30}}");
}

static void repeated_owners_are_dropped(void **state)
{
    (void)state;
    const char *in = "{'metadata':{'ownerReferences':[{'uid':'a'},{'uid':'b'},{'uid':'a'}]}}";
    assert_defaulted_at("configmaps", in, "metadata.ownerReferences", "[{'uid':'a'},{'uid':'b'}]");
}

/* Typed clients fail without these fields. */
static void required_fields_get_zero_values(void **state)
{
    (void)state;
    assert_defaulted_at("priorityclasses.scheduling.k8s.io", "{'description':'d'}", "value", "0");
    assert_defaulted_at("nodes", "{'status':{}}", "status.daemonEndpoints",
                        "{'kubeletEndpoint':{'Port':0}}");
    assert_defaulted_at("nodes", "{'metadata':{}}", "status.nodeInfo.osImage", "''");
    assert_defaulted_at("controllerrevisions.apps", "{'data':{}}", "revision", "0");
    assert_defaulted_at("pods", "{'status':{'containerStatuses':[{'name':'c'}]}}",
                        "status.containerStatuses",
                        "[{'name':'c','image':'','imageID':'','lastState':{},'ready':false,"
                        "'restartCount':0,'state':{}}]");
}

static void given_values_are_kept(void **state)
{
    (void)state;
    const char *in = "{'spec':{'restartPolicy':'Never','terminationGracePeriodSeconds':0,"
                     "'serviceAccountName':'me','enableServiceLinks':false,"
                     "'tolerations':[{'operator':'Exists'}]}}";
    assert_defaulted_at("pods", in, "spec.restartPolicy", "'Never'");
    assert_defaulted_at("pods", in, "spec.terminationGracePeriodSeconds", "0");
    assert_defaulted_at("pods", in, "spec.serviceAccount", "'me'");
    assert_defaulted_at("pods", in, "spec.enableServiceLinks", "false");
    assert_defaulted_at("pods", in, "spec.tolerations", "[{'operator':'Exists'}]");
}

static void defaults_are_idempotent(void **state)
{
    (void)state;
    struct buf once buf_auto = defaulted(
        "pods", "{'spec':{'volumes':[{'name':'v'}],'hostNetwork':true,'containers':[{'name':'c',"
                "'image':'a','ports':[{'containerPort':80}],'livenessProbe':{'httpGet':{'port':1}},"
                "'resources':{'limits':{'cpu':'1'}}}]}}");
    struct buf twice buf_auto = BUF_INIT;
    defaults_apply(kind_pod, doc_mp(&once), &twice);
    assert_true(mp_same(doc_mp(&once), doc_mp(&twice)));
}

static void the_pull_policy_follows_the_tag(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"nginx", "'Always'"},
        {"nginx:latest", "'Always'"},
        {"nginx:1.2", "'IfNotPresent'"},
        {"host:5000/nginx", "'Always'"},
        {"host:5000/nginx:3", "'IfNotPresent'"},
        {"nginx@sha256:0123", "'IfNotPresent'"},
        {"nginx:1.2@sha256:0123", "'IfNotPresent'"},
        {"host:5000/nginx:latest@sha256:0123", "'Always'"},
        {"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "'IfNotPresent'"},
        {"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdeg", "'Always'"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *in = mem_printf("{'spec':{'containers':[{'image':'%s'}]}}", cases[i][0]);
        struct buf out buf_auto = defaulted("pods", in);
        assert_doc(mp_get(mp_at(mp_path(doc_mp(&out), "spec.containers"), 0), "imagePullPolicy"),
                   cases[i][1]);
    }
}

static void limits_become_requests_in_pods_but_not_in_templates(void **state)
{
    (void)state;
    const char *container = "{'name':'c','resources':{'limits':{'cpu':'1','memory':'1Gi'},"
                            "'requests':{'cpu':'500m'}}}";
    mem_auto char *pod = mem_printf("{'spec':{'containers':[%s]}}", container);
    struct buf out buf_auto = defaulted("pods", pod);
    assert_doc(mp_path(mp_at(mp_path(doc_mp(&out), "spec.containers"), 0), "resources.requests"),
               "{'cpu':'500m','memory':'1Gi'}");
    mem_auto char *set = mem_printf("{'spec':{'template':%s}}", pod);
    struct buf of_set buf_auto = defaulted("replicasets.apps", set);
    assert_doc(mp_path(mp_at(mp_path(doc_mp(&of_set), "spec.template.spec.containers"), 0),
                       "resources.requests"),
               "{'cpu':'500m'}");
    assert_int_equal(mp_path(doc_mp(&of_set), "spec.template.spec.tolerations").type, MP_END);
    assert_int_equal(mp_path(doc_mp(&of_set), "spec.template.spec.enableServiceLinks").type,
                     MP_END);
    assert_doc(mp_path(doc_mp(&of_set), "spec.replicas"), "1");
    assert_doc(mp_path(doc_mp(&of_set), "spec.template.spec.restartPolicy"), "'Always'");
}

static void the_whole_pod_requests_what_its_containers_do(void **state)
{
    (void)state;
#define WHOLE(resources)                                                                           \
    "{'spec':{'resources':{" resources "},'containers':[{'resources':{'requests':{'cpu':'1'}}},{"  \
    "'resources':{'limits':{'cpu':'500m'}}}]}}"
    assert_defaulted_at("pods", WHOLE("'limits':{'cpu':'4','memory':'1Gi'}"), "spec.resources",
                        "{'limits':{'cpu':'4','memory':'1Gi'},'requests':{'cpu':'1500m','memory':"
                        "'1Gi'}}");
    assert_defaulted_at("pods", WHOLE("'limits':{'cpu':'4'},'requests':{'cpu':'2'}"),
                        "spec.resources", "{'limits':{'cpu':'4'},'requests':{'cpu':'2'}}");
    assert_defaulted_at("pods", WHOLE("'requests':{'memory':'1'}"), "spec.resources",
                        "{'requests':{'memory':'1'}}");
    assert_defaulted_at("podtemplates", "{'template':" WHOLE("'limits':{'cpu':'4'}") "}",
                        "template.spec.resources", "{'limits':{'cpu':'4'}}");
    /* What a node reports is not a wish. */
    assert_defaulted_at("pods", "{'status':{'resources':{'limits':{'cpu':'4'}}}}",
                        "status.resources", "{'limits':{'cpu':'4'}}");
}

static void ports_in_the_hosts_network_are_host_ports(void **state)
{
    (void)state;
    struct buf out buf_auto =
        defaulted("pods", "{'spec':{'hostNetwork':true,'containers':[{'name':'c',"
                          "'ports':[{'containerPort':80},{'containerPort':81,'hostPort':9}]}]}}");
    assert_doc(mp_get(mp_at(mp_path(doc_mp(&out), "spec.containers"), 0), "ports"),
               "[{'containerPort':80,'hostPort':80,'protocol':'TCP'},"
               "{'containerPort':81,'hostPort':9,'protocol':'TCP'}]");
}

#define HOST_NETWORK_SET                                                                           \
    "{'spec':{'template':{'spec':{'hostNetwork':true,'containers':[{'ports':[{'containerPort':80}" \
    "]}]}}}}"

static int64_t host_port_of_template(const struct buf *set)
{
    struct mp container = mp_at(mp_path(doc_mp(set), "spec.template.spec.containers"), 0);
    return mp_i64(mp_get(mp_at(mp_get(container, "ports"), 0), "hostPort"), 0);
}

static void templates_get_host_ports_only_with_legacy_behavior(void **state)
{
    (void)state;
    buf_auto struct buf given = doc_of(HOST_NETWORK_SET), legacy = BUF_INIT, again = BUF_INIT,
                        kept = BUF_INIT;
    buf_auto struct buf current = defaulted("daemonsets.apps", HOST_NETWORK_SET);
    assert_int_equal(host_port_of_template(&current), 0);
    defaults_apply_legacy(kind_daemonset, doc_mp(&given), (struct mp){0}, &legacy);
    assert_int_equal(host_port_of_template(&legacy), 80);
    defaults_apply_legacy(kind_daemonset, doc_mp(&given), doc_mp(&legacy), &again);
    assert_int_equal(host_port_of_template(&again), 80);
    /* A template that was stored without legacy behavior stays as it is, or its pods would be replaced. */
    defaults_apply_legacy(kind_daemonset, doc_mp(&given), doc_mp(&current), &kept);
    assert_int_equal(host_port_of_template(&kept), 0);
}

static void volumes_and_probes_are_completed(void **state)
{
    (void)state;
    assert_defaulted_at("pods",
                        "{'spec':{'volumes':[{'name':'a'},{'name':'b','secret':{'secretName':'s'}},"
                        "{'name':'c','configMap':{'defaultMode':256}}]}}",
                        "spec.volumes",
                        "[{'name':'a','emptyDir':{}},"
                        "{'name':'b','secret':{'secretName':'s','defaultMode':420}},"
                        "{'name':'c','configMap':{'defaultMode':256}}]");
    struct buf out buf_auto =
        defaulted("pods", "{'spec':{'containers':[{'livenessProbe':{'httpGet':{'port':80}}}]}}");
    assert_doc(mp_get(mp_at(mp_path(doc_mp(&out), "spec.containers"), 0), "livenessProbe"),
               "{'httpGet':{'port':80,'path':'/','scheme':'HTTP'},'failureThreshold':3,"
               "'periodSeconds':10,'successThreshold':1,'timeoutSeconds':1}");
}

static void services_get_type_protocol_and_target(void **state)
{
    (void)state;
    assert_defaulted("services", "{'spec':{'ports':[{'port':80},{'port':1,'targetPort':'x'}]}}",
                     "{'spec':{'ports':[{'port':80,'protocol':'TCP','targetPort':80},"
                     "{'port':1,'targetPort':'x','protocol':'TCP'}],'internalTrafficPolicy':"
                     "'Cluster','sessionAffinity':'None','type':'ClusterIP'}}");
    assert_defaulted("services", "{'spec':{'type':'NodePort','sessionAffinity':'ClientIP'}}",
                     "{'spec':{'type':'NodePort','sessionAffinity':'ClientIP',"
                     "'externalTrafficPolicy':'Cluster','internalTrafficPolicy':'Cluster',"
                     "'sessionAffinityConfig':{'clientIP':{'timeoutSeconds':10800}}}}");
    assert_defaulted_at("services",
                        "{'spec':{'sessionAffinity':'ClientIP','sessionAffinityConfig':"
                        "{'clientIP':{'timeoutSeconds':5}}}}",
                        "spec.sessionAffinityConfig", "{'clientIP':{'timeoutSeconds':5}}");
    /* dropped when it does not apply any more */
    assert_defaulted("services",
                     "{'spec':{'sessionAffinity':'None','sessionAffinityConfig':"
                     "{'clientIP':{'timeoutSeconds':5}}}}",
                     "{'spec':{'sessionAffinity':'None','internalTrafficPolicy':'Cluster','type':"
                     "'ClusterIP'}}");
}

static void string_data_of_a_secret_becomes_data(void **state)
{
    (void)state;
    assert_defaulted("secrets", "{'data':{'a':'YQ==','b':'Yg=='},'stringData':{'b':'new'}}",
                     "{'data':{'a':'YQ==','b':'bmV3'},'type':'Opaque'}");
    assert_defaulted("secrets", "{}", "{'type':'Opaque'}");
}

static void labels_and_selector_come_from_the_template(void **state)
{
    (void)state;
    struct buf out buf_auto =
        defaulted("replicationcontrollers", "{'metadata':{'name':'r'},'spec':{'template':"
                                            "{'metadata':{'labels':{'a':'b'}}}}}");
    assert_doc(mp_path(doc_mp(&out), "metadata.labels"), "{'a':'b'}");
    assert_doc(mp_path(doc_mp(&out), "spec.selector"), "{'a':'b'}");
    assert_doc(mp_path(doc_mp(&out), "spec.replicas"), "1");
}

static void a_namespace_is_labelled_with_its_name(void **state)
{
    (void)state;
    assert_defaulted("namespaces", "{'metadata':{'name':'a','labels':{'team':'b'}}}",
                     "{'metadata':{'name':'a','labels':{'team':'b','kubernetes.io/"
                     "metadata.name':'a'}},'spec':{},'status':{'phase':'Active'}}");
}

static void allocatable_is_the_capacity(void **state)
{
    (void)state;
    assert_defaulted_at("nodes", "{'status':{'capacity':{'cpu':'4'}}}", "status.allocatable",
                        "{'cpu':'4'}");
}

static void workloads_get_their_strategies(void **state)
{
    (void)state;
    assert_defaulted_at("deployments.apps", "{'spec':{}}", "spec",
                        "{'replicas':1,'revisionHistoryLimit':10,'progressDeadlineSeconds':600,"
                        "'strategy':{'type':'RollingUpdate','rollingUpdate':{'maxSurge':'25%',"
                        "'maxUnavailable':'25%'}}}");
    assert_defaulted_at("deployments.apps", "{'spec':{'strategy':{'type':'Recreate'}}}",
                        "spec.strategy", "{'type':'Recreate'}");
    assert_defaulted_at("deployments.apps",
                        "{'spec':{'strategy':{'rollingUpdate':{'maxSurge':2}}}}", "spec.strategy",
                        "{'type':'RollingUpdate','rollingUpdate':{'maxSurge':2,"
                        "'maxUnavailable':'25%'}}");
    assert_defaulted_at("statefulsets.apps", "{'spec':{}}", "spec.updateStrategy",
                        "{'type':'RollingUpdate','rollingUpdate':{'partition':0}}");
    assert_defaulted_at("jobs.batch", "{'spec':{}}", "spec",
                        "{'backoffLimit':6,'completionMode':'NonIndexed','completions':1,"
                        "'manualSelector':false,'parallelism':1,"
                        "'podReplacementPolicy':'TerminatingOrFailed','suspend':false}");
    assert_defaulted_at(
        "jobs.batch", "{'spec':{'parallelism':2}}", "spec",
        "{'backoffLimit':6,'completionMode':'NonIndexed','parallelism':2,"
        "'manualSelector':false,'podReplacementPolicy':'TerminatingOrFailed','suspend':false}");
    assert_defaulted_at("cronjobs.batch", "{'spec':{'jobTemplate':{'spec':{}}}}",
                        "spec.jobTemplate.spec", "{}");
}

/* Clients read labels there without checking for missing metadata. */
static void templates_always_have_metadata(void **state)
{
    (void)state;
    const char *in = "{'spec':{'schedule':'@daily','jobTemplate':{'spec':{'template':{}}}}}";
    assert_defaulted_at("cronjobs.batch", in, "spec.jobTemplate.metadata", "{}");
    assert_defaulted_at("cronjobs.batch", in, "spec.jobTemplate.spec.template.metadata", "{}");
}

static void policies_limits_and_claims_are_completed(void **state)
{
    (void)state;
    assert_defaulted_at("networkpolicies.networking.k8s.io", "{'spec':{'egress':[{}]}}",
                        "spec.policyTypes", "['Ingress','Egress']");
    assert_defaulted_at("limitranges",
                        "{'spec':{'limits':[{'type':'Container','max':{'cpu':'2'},'min':{'cpu':"
                        "'1','memory':'1'}}]}}",
                        "spec.limits",
                        "[{'type':'Container','max':{'cpu':'2'},'min':{'cpu':'1','memory':'1'},"
                        "'default':{'cpu':'2'},'defaultRequest':{'cpu':'2','memory':'1'}}]");
    assert_defaulted(
        "persistentvolumeclaims", "{'spec':{}}",
        "{'spec':{'volumeMode':'Filesystem','resources':{}},'status':{'phase':'Pending'}}");
    assert_defaulted_at("rolebindings.rbac.authorization.k8s.io",
                        "{'subjects':[{'kind':'User'},{'kind':'ServiceAccount'}]}", "subjects",
                        "[{'kind':'User','apiGroup':'rbac.authorization.k8s.io'},"
                        "{'kind':'ServiceAccount'}]");
}

static void single_address_and_list_are_kept_equal(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{'podCIDR':'10.1.0.0/24'}", "{'podCIDR':'10.1.0.0/24','podCIDRs':['10.1.0.0/24']}"},
        {"{'podCIDRs':['a','b']}", "{'podCIDR':'a','podCIDRs':['a','b']}"},
        {"{'podCIDR':'a','podCIDRs':['b','c']}", "{'podCIDR':'a','podCIDRs':['a']}"},
        {"{'podCIDR':'a','podCIDRs':['a','b']}", "{'podCIDR':'a','podCIDRs':['a','b']}"},
        {"{'unschedulable':true}", "{'unschedulable':true}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *node = mem_printf("{'spec':%s}", cases[i][0]);
        assert_defaulted_at("nodes", node, "spec", cases[i][1]);
    }
    assert_defaulted_at("pods", "{'spec':{'containers':[]},'status':{'podIP':'1.1.1.1'}}",
                        "status.podIPs", "[{'ip':'1.1.1.1'}]");
    assert_defaulted_at("pods", "{'spec':{'containers':[]},'status':{'podIPs':[{'ip':'1.1.1.1'}]}}",
                        "status.podIP", "'1.1.1.1'");
}

static void a_negative_grace_period_becomes_one_only_in_pods(void **state)
{
#define GRACE "terminationGracePeriodSeconds"
    (void)state;
    assert_defaulted_at("pods", "{'spec':{'" GRACE "':-5}}", "spec." GRACE, "1");
    assert_defaulted_at("pods", "{'spec':{'" GRACE "':0}}", "spec." GRACE, "0");
    assert_defaulted_at("podtemplates", "{'template':{'spec':{'" GRACE "':-5}}}",
                        "template.spec." GRACE, "-5");
#undef GRACE
}

static void parts_that_clients_send_half_filled_are_completed(void **state)
{
    (void)state;
    assert_defaulted_at("statefulsets.apps",
                        "{'spec':{'volumeClaimTemplates':[{'apiVersion':'apps/v1','status':{}}]}}",
                        "spec.volumeClaimTemplates",
                        "[{'apiVersion':'v1','kind':'PersistentVolumeClaim','status':{'phase':'"
                        "Pending'},'spec':{'volumeMode':'Filesystem','resources':{}}}]");
    buf_auto struct buf source = doc_of("{'fieldRef':{'fieldPath':'spec.host'},'fileKeyRef':{}}"),
                        out = BUF_INIT;
    defaults_apply_type(type_by_name("core.v1.EnvVarSource"), doc_mp(&source), &out);
    assert_doc(doc_mp(&out), "{'fieldRef':{'apiVersion':'v1','fieldPath':'spec.nodeName'},'"
                             "fileKeyRef':{'optional':false}}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_that_clients_send_half_filled_are_completed),

        cmocka_unit_test(single_address_and_list_are_kept_equal),
        cmocka_unit_test(a_minimal_pod_gets_kubernetes_defaults),
        cmocka_unit_test(repeated_owners_are_dropped),
        cmocka_unit_test(required_fields_get_zero_values),
        cmocka_unit_test(given_values_are_kept),
        cmocka_unit_test(defaults_are_idempotent),
        cmocka_unit_test(the_pull_policy_follows_the_tag),
        cmocka_unit_test(limits_become_requests_in_pods_but_not_in_templates),
        cmocka_unit_test(the_whole_pod_requests_what_its_containers_do),
        cmocka_unit_test(ports_in_the_hosts_network_are_host_ports),
        cmocka_unit_test(templates_get_host_ports_only_with_legacy_behavior),
        cmocka_unit_test(volumes_and_probes_are_completed),
        cmocka_unit_test(services_get_type_protocol_and_target),
        cmocka_unit_test(string_data_of_a_secret_becomes_data),
        cmocka_unit_test(labels_and_selector_come_from_the_template),
        cmocka_unit_test(a_namespace_is_labelled_with_its_name),
        cmocka_unit_test(allocatable_is_the_capacity),
        cmocka_unit_test(workloads_get_their_strategies),
        cmocka_unit_test(templates_always_have_metadata),
        cmocka_unit_test(policies_limits_and_claims_are_completed),
        cmocka_unit_test(a_negative_grace_period_becomes_one_only_in_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
