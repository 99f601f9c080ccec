/* Adjustments of writes by kind, mostly of services and pods. */
#include "kube/defaults/adjust.h"
#include "proto/document_helper.h"

/* Compares specs. `old` is "" for a new object; `want` is NULL if nothing changes. */
static void assert_means(const char *now, const char *old, const char *want)
{
    buf_auto struct buf out = BUF_INIT;
    mem_auto char *now_text = mem_printf("{'metadata':{},'spec':{%s}}", now);
    mem_auto char *old_text = mem_printf("{'metadata':{},'spec':{%s}}", old);
    mem_auto char *want_text = mem_printf("{'metadata':{},'spec':{%s}}", want ? want : "");
    struct buf docs[2] = {doc_of(now_text), doc_of(*old ? old_text : "{}")};
    struct mp before = *old ? doc_mp(&docs[1]) : (struct mp){0};
    bool changed = adjust_write(kind_service, doc_mp(&docs[0]), before, &out);
    if (changed && want)
        assert_doc(doc_mp(&out), want_text);
    else if (changed || want)
        fail_msg("%s\nhaving %s\n%s", now, old, changed ? "changed" : "did not change");
    buf_free(&docs[0]);
    buf_free(&docs[1]);
}

#define IP       "'clusterIP':'10.96.0.9'"
#define IPS      IP ",'clusterIPs':['10.96.0.9']"
#define FAMILIES ",'ipFamilies':['IPv4'],'ipFamilyPolicy':'SingleStack'"
#define INSIDE   "'type':'ClusterIP',"
#define PORT     "'type':'NodePort',"
#define BALANCE  "'type':'LoadBalancer','externalTrafficPolicy':'Local',"
#define NAME     "'type':'ExternalName','externalName':'a.b'"

static void a_new_service_has_both_address_fields(void **state)
{
    (void)state;
    assert_means(INSIDE "'ports':[]", "", NULL);
    assert_means(INSIDE IP, "", INSIDE IPS);
    assert_means(INSIDE IPS, "", NULL);
    assert_means(INSIDE "'clusterIP':'None'", "",
                 INSIDE "'clusterIP':'None','clusterIPs':['None']");
    assert_means(INSIDE "'topologyKeys':['*']", "", "'type':'ClusterIP'");
}

static void a_missing_address_is_kept(void **state)
{
    (void)state;
    assert_means(INSIDE "'ports':[]", INSIDE IPS, INSIDE "'ports':[]," IPS);
    assert_means(INSIDE IP, INSIDE IPS, INSIDE IPS);
    assert_means(INSIDE "'clusterIPs':['10.96.0.9']", INSIDE IPS, INSIDE IPS);
    assert_means(INSIDE IPS, INSIDE IPS, NULL);
    /* an old object without the list */
    assert_means(INSIDE "'ports':[]", INSIDE IP, INSIDE "'ports':[]," IPS);
    /* a different address stays, so that validation refuses it */
    assert_means(INSIDE "'clusterIP':'10.96.0.8','clusterIPs':['10.96.0.9']", INSIDE IPS,
                 INSIDE "'clusterIP':'10.96.0.8','clusterIPs':['10.96.0.8']");
}

static void external_names_lose_addresses_and_ports(void **state)
{
    (void)state;
    assert_means(NAME "," IPS ",'ports':[{'port':80,'nodePort':30001}]",
                 PORT IPS ",'ports':[{'port':80,'nodePort':30001}]", NAME ",'ports':[{'port':80}]");
    assert_means(NAME, INSIDE IPS, NULL);
    assert_means(NAME "," IPS FAMILIES, INSIDE IPS FAMILIES, NAME);
    assert_means(NAME ",'ipFamilies':['IPv6']", INSIDE IPS FAMILIES, NULL);
    assert_means(NAME ",'clusterIP':'10.96.0.8'", INSIDE IPS, NULL);
    assert_means(INSIDE IP, NAME, INSIDE IPS);
    /* the client knows only clusterIP */
    assert_means(NAME "," IP, INSIDE IPS, NAME);
    assert_means(NAME ",'clusterIP':'None'", INSIDE "'clusterIP':'None','clusterIPs':['None']",
                 NAME);
    assert_means(NAME ",'internalTrafficPolicy':'Cluster'", "", NAME);
    assert_means(NAME ",'internalTrafficPolicy':'Local'", NAME, NAME);
    assert_means(NAME ",'internalTrafficPolicy':'Wrong'", "", NULL);
}

static void missing_node_ports_are_kept_by_port_name(void **state)
{
    (void)state;
    assert_means(PORT IPS ",'ports':[{'name':'b','port':81},{'name':'c','port':82}]",
                 PORT IPS ",'ports':[{'name':'a','port':80,'nodePort':30001},"
                          "{'name':'b','port':80,'nodePort':30002}]",
                 PORT IPS ",'ports':[{'name':'b','port':81,'nodePort':30002},"
                          "{'name':'c','port':82}]");
    /* another port has taken the number */
    assert_means(PORT IPS
                 ",'ports':[{'name':'b','port':81},{'name':'c','port':82,'nodePort':30002}]",
                 PORT IPS ",'ports':[{'name':'b','port':80,'nodePort':30002}]", NULL);
    assert_means(PORT IPS ",'ports':[{'port':80}]",
                 BALANCE IPS ",'healthCheckNodePort':30009,'ports':[{'port':80,'nodePort':30001}]",
                 PORT IPS ",'ports':[{'port':80,'nodePort':30001}]");
    /* without automatic allocation, an omitted node port is released */
    assert_means(BALANCE IPS ",'allocateLoadBalancerNodePorts':false,'ports':[{'port':80}]",
                 BALANCE IPS ",'ports':[{'port':80,'nodePort':30001}]", NULL);
}

static void a_type_without_node_ports_loses_them(void **state)
{
    (void)state;
    assert_means(INSIDE IPS ",'externalTrafficPolicy':'Cluster','ports':[{'port':80,"
                            "'nodePort':30001}]",
                 PORT IPS ",'externalTrafficPolicy':'Cluster','ports':[{'port':80,"
                          "'nodePort':30001}]",
                 INSIDE IPS ",'ports':[{'port':80}]");
    /* a node port that the client has just set is not dropped */
    assert_means(INSIDE IPS ",'ports':[{'port':80,'nodePort':30002}]",
                 PORT IPS ",'ports':[{'port':80,'nodePort':30001}]", NULL);
}

static void the_health_check_port_follows_the_traffic_policy(void **state)
{
    (void)state;
    assert_means(BALANCE IPS, BALANCE IPS ",'healthCheckNodePort':30009",
                 BALANCE IPS ",'healthCheckNodePort':30009");
    assert_means("'type':'LoadBalancer','externalTrafficPolicy':'Cluster'," IPS
                 ",'healthCheckNodePort':30009",
                 BALANCE IPS ",'healthCheckNodePort':30009",
                 "'type':'LoadBalancer','externalTrafficPolicy':'Cluster'," IPS);
    assert_means(INSIDE IPS ",'allocateLoadBalancerNodePorts':false",
                 BALANCE IPS ",'allocateLoadBalancerNodePorts':false", INSIDE IPS);
}

#define FIVE_MINUTES(problem)                                                                      \
    "{'key':'node.kubernetes.io/" problem "','operator':'Exists','effect':'NoExecute',"            \
    "'tolerationSeconds':300}"
#define DEFAULT_TOLERATIONS                                                                        \
    "'tolerations':[" FIVE_MINUTES("not-ready") "," FIVE_MINUTES("unreachable") "]"

static void assert_replaced_pod(const char *given, const char *before, const char *meant)
{
    buf_auto struct buf now = doc_of(given), old = doc_of(before), out = BUF_INIT;
    assert_true(adjust_write(kind_pod, doc_mp(&now), doc_mp(&old), &out));
    assert_doc(doc_mp(&out), meant);
    assert_false(adjust_write(kind_pod, doc_mp(&now), (struct mp){0}, &out));
}

static void a_replaced_pod_keeps_its_priority(void **state)
{
    (void)state;
    assert_replaced_pod(
        "{'spec':{'hostname':'a'," DEFAULT_TOLERATIONS "}}",
        "{'spec':{'priority':7,'preemptionPolicy':'Never','nodeName':'n'}}",
        "{'spec':{'hostname':'a','priority':7,'preemptionPolicy':'Never'," DEFAULT_TOLERATIONS
        "}}");
}

#define TEMPLATE(image) "'spec':{'template':{'spec':{'containers':[{'image':'" image "'}]}}}"
#define COUNTED(number)                                                                            \
    "'metadata':{'annotations':{'deprecated.daemonset.template.generation':'" number "'}},"

static void assert_counted(const char *given, const char *before, const char *meant)
{
    buf_auto struct buf now = doc_of(given), old = doc_of(before ? before : "{}"), out = BUF_INIT;
    struct mp was = before ? doc_mp(&old) : (struct mp){0};
    assert_true(adjust_write(kind_daemonset, doc_mp(&now), was, &out));
    assert_doc(doc_mp(&out), meant);
}

static void changes_of_a_daemon_sets_template_are_counted(void **state)
{
    (void)state;
    assert_counted("{" TEMPLATE("a") "}", NULL, "{" COUNTED("1") TEMPLATE("a") "}");
    assert_counted("{" COUNTED("9") TEMPLATE("a") "}", "{" COUNTED("3") TEMPLATE("a") "}",
                   "{" COUNTED("3") TEMPLATE("a") "}");
    assert_counted("{" TEMPLATE("b") "}", "{" COUNTED("3") TEMPLATE("a") "}",
                   "{" COUNTED("4") TEMPLATE("b") "}");
}

static void assert_kept(const struct kind *kind, const char *given, const char *before,
                        const char *meant)
{
    buf_auto struct buf now = doc_of(given), old = doc_of(before ? before : "{}"), out = BUF_INIT;
    struct mp was = before ? doc_mp(&old) : (struct mp){0};
    bool changed = adjust_write(kind, doc_mp(&now), was, &out);
    assert_doc(changed ? doc_mp(&out) : doc_mp(&now), meant);
}

static void only_names_of_an_accounts_secrets_are_kept(void **state)
{
    (void)state;
    assert_kept(kind_serviceaccount, "{'secrets':[{'name':'a'}]}", NULL,
                "{'secrets':[{'name':'a'}]}");
    assert_kept(kind_serviceaccount,
                "{'secrets':[{'name':'a','namespace':'n','kind':'Secret'},{'name':'b'}]}", "{}",
                "{'secrets':[{'name':'a'},{'name':'b'}]}");
}

static void other_data_sources_of_claims_are_dropped(void **state)
{
    (void)state;
#define FROM(source) "{'spec':{'dataSource':{" source "}}}"
#define BOTH(source) "{'spec':{'dataSource':{" source "},'dataSourceRef':{" source "}}}"
#define CLAIM        "'kind':'PersistentVolumeClaim','name':'a'"
#define IMAGE        "'apiGroup':'example.com','kind':'Image','name':'a'"
    assert_kept(kind_pvc, FROM(CLAIM), NULL, BOTH(CLAIM));
    assert_kept(kind_pvc, FROM(IMAGE), NULL, "{'spec':{}}");
    assert_kept(kind_pvc, "{'spec':{'dataSourceRef':{" IMAGE "}}}", NULL, BOTH(IMAGE));
    assert_kept(kind_pvc, FROM(IMAGE), BOTH(IMAGE), BOTH(IMAGE));
    assert_kept(kind_pvc, FROM("'kind':'Image'"), FROM("'kind':'PersistentVolumeClaim'"),
                BOTH("'kind':'Image'")); /* validation refuses this */
}

/* `kubectl replace` sends the pod's original manifest, which does not have them. */
static void a_replaced_pod_gets_default_tolerations(void **state)
{
    (void)state;
    assert_replaced_pod("{'spec':{}}", "{'spec':{" DEFAULT_TOLERATIONS "}}",
                        "{'spec':{" DEFAULT_TOLERATIONS "}}");
    assert_replaced_pod(
        "{'spec':{'tolerations':[{'key':'node.kubernetes.io/not-ready','operator':'Exists'}]}}",
        "{'spec':{}}",
        "{'spec':{'tolerations':[{'key':'node.kubernetes.io/not-ready','operator':'Exists'}"
        "," FIVE_MINUTES("unreachable") "]}}");
}

static void assert_adjusted(const struct kind *kind, const char *now, const char *old,
                            const char *want)
{
    buf_auto struct buf doc = doc_of(now), stored = doc_of(old), out = BUF_INIT;
    bool changed = adjust_write(kind, doc_mp(&doc), doc_mp(&stored), &out);
    assert_doc(doc_mp(changed ? &out : &doc), want);
}

static void a_pods_status_keeps_its_observed_generations(void **state)
{
    (void)state;
#define SEEN(n) ",'observedGeneration':" #n
#define POD_STATUS(own, a, b)                                                                      \
    "{'status':{'conditions':[{'type':'A'" a "},{'type':'B'" b "}]" own "}}"
    assert_adjusted(kind_pod, POD_STATUS("", "", SEEN(5)), POD_STATUS(SEEN(3), SEEN(2), SEEN(1)),
                    POD_STATUS(SEEN(3), SEEN(2), SEEN(5)));
    assert_adjusted(kind_pod, POD_STATUS(SEEN(4), "", ""), POD_STATUS(SEEN(3), "", ""),
                    POD_STATUS(SEEN(4), "", ""));
}

static void only_the_beta_version_writes_the_topology_of_endpoints(void **state)
{
    (void)state;
#define SLICE(version, list) "{'apiVersion':'discovery.k8s.io/" version "','endpoints':[" list "]}"
#define ON(node)             "{'deprecatedTopology':{'kubernetes.io/hostname':'" node "'}}"
    static const char stored[] = SLICE("v1", ON("a")), beta[] = SLICE("v1beta1", ON("b"));
    assert_adjusted(kind_endpointslice, stored, stored, stored);
    assert_adjusted(kind_endpointslice, beta, stored, beta);
    assert_adjusted(kind_endpointslice, SLICE("v1", ON("a") "," ON("b")), stored,
                    SLICE("v1", "{'nodeName':'a'},{}"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pods_status_keeps_its_observed_generations),
        cmocka_unit_test(only_the_beta_version_writes_the_topology_of_endpoints),
        cmocka_unit_test(a_replaced_pod_keeps_its_priority),
        cmocka_unit_test(changes_of_a_daemon_sets_template_are_counted),
        cmocka_unit_test(only_names_of_an_accounts_secrets_are_kept),
        cmocka_unit_test(other_data_sources_of_claims_are_dropped),
        cmocka_unit_test(a_replaced_pod_gets_default_tolerations),
        cmocka_unit_test(a_new_service_has_both_address_fields),
        cmocka_unit_test(a_missing_address_is_kept),
        cmocka_unit_test(external_names_lose_addresses_and_ports),
        cmocka_unit_test(missing_node_ports_are_kept_by_port_name),
        cmocka_unit_test(a_type_without_node_ports_loses_them),
        cmocka_unit_test(the_health_check_port_follows_the_traffic_policy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
