/* Validation of services, ingresses and network policies. */
#include "kube/validation/validate_helper.h"

static void fields_of_services_with_external_traffic(void **state)
{
    (void)state;
    static const struct {
        const char *spec, *want;
    } cases[] = {
        {"'type':'LoadBalancer','externalTrafficPolicy':'Local','healthCheckNodePort':30000", ""},
        {"'type':'NodePort','externalTrafficPolicy':'Sometimes'",
         "spec.externalTrafficPolicy|FieldValueNotSupported|Unsupported value: \"Sometimes\""},
        {"'externalTrafficPolicy':'Local'", "may only be set for externally-accessible services"},
        {"'externalTrafficPolicy':'Local','externalIPs':['192.0.2.1']", ""},
        {"'type':'NodePort','healthCheckNodePort':30000",
         "may only be set when `type` is 'LoadBalancer' and"},
        {"'clusterIPs':['10.96.0.1']", "must be empty when `clusterIP` is not specified"},
        {"'clusterIP':'10.96.0.2','clusterIPs':['10.96.0.1']", "element [0] must match clusterIP"},
        {"'type':'ExternalName','externalName':'a','clusterIP':'10.96.0.2'",
         "spec.clusterIPs|FieldValueForbidden|Forbidden: may not be set for ExternalName services"},
        {"'type':'ExternalName','externalName':'a','ipFamilies':['IPv4']",
         "spec.ipFamilies|FieldValueForbidden|Forbidden: may not be set for ExternalName services"},
        {"'ipFamilies':['IPv4','IPv4']", "spec.ipFamilies[1]|FieldValueDuplicate|Duplicate value"},
        {"'ipFamilies':['IPv5']", "spec.ipFamilies[0]|FieldValueNotSupported|Unsupported value"},
        {"'ipFamilyPolicy':'Dual'", "spec.ipFamilyPolicy|FieldValueNotSupported|Unsupported value"},
        {"'clusterIP':'None','clusterIPs':['None','10.96.0.2']",
         "'None' must be the first and only value"},
        {"'clusterIP':'10.96.0.2','clusterIPs':['10.96.0.2','10.96.0.3']",
         "may specify no more than one IP for each IP family"},
        {"'clusterIP':'10.96.0.2','clusterIPs':['10.96.0.2','x']",
         "spec.clusterIPs[1]|FieldValueInvalid|Invalid value: \"x\": must be a valid IP address"},
        {"'clusterIP':'10.96.0.2','clusterIPs':['10.96.0.2','fd00::1','fd00::2']",
         "may only hold up to 2 values"},
        {"'clusterIP':'10.96.0.2','clusterIPs':['10.96.0.2'],'ipFamilies':['IPv6']",
         "spec.clusterIPs[0]|FieldValueInvalid|Invalid value: \"10.96.0.2\": expected an IPv6 "
         "value "
         "as indicated by `ipFamilies[0]`"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *doc = mem_printf(META "'spec':{'ports':[{'port':1}],%s}}", cases[i].spec);
        assert_cause("services", doc, NULL, cases[i].want);
    }
    assert_cause("services",
                 META "'spec':{'type':'NodePort','ports':[{'name':'a','port':1,'nodePort':30000},"
                      "{'name':'b','port':2,'nodePort':30000}]}}",
                 NULL, "spec.ports[1].nodePort|FieldValueDuplicate|Duplicate value: 30000");
    assert_cause("services",
                 META "'spec':{'type':'NodePort','ports':[{'name':'a','port':1,'nodePort':30000},"
                      "{'name':'b','port':1,'protocol':'UDP','nodePort':30000}]}}",
                 NULL, "");
    assert_cause("services",
                 META "'spec':{'type':'NodePort','clusterIP':'None','ports':[{'port':1}]}}", NULL,
                 "spec.clusterIPs[0]|FieldValueInvalid|Invalid value: \"None\": may not be set to "
                 "'None' for NodePort services");
}

static void ingresses_need_backends(void **state)
{
    (void)state;
    const char *kind = "ingresses.networking.k8s.io";
    assert_cause(kind, META "'spec':{}}", NULL, "spec|FieldValueInvalid");
    assert_cause(kind,
                 META "'spec':{'defaultBackend':{'service':{'name':'a','port':{'number':80}}}}}",
                 NULL, "");
    assert_cause(kind, META "'spec':{'defaultBackend':{'service':{'name':'a'}}}}", NULL,
                 "spec.defaultBackend|FieldValueRequired");
    assert_cause(kind, META "'spec':{'rules':[{'http':{'paths':[{'path':'a','backend':{}}]}}]}}",
                 NULL, "spec.rules[0].http.paths[0].pathType|FieldValueRequired");
    kind = "networkpolicies.networking.k8s.io";
    assert_cause(kind,
                 META "'spec':{'podSelector':{},'ingress':[{'from':[{'ipBlock':{'cidr':"
                      "'10.0.0.0/8','except':['10.1.0.0/16']}}]}]}}",
                 NULL, "");
    assert_cause(kind,
                 META "'spec':{'podSelector':{},'ingress':[{'from':[{'ipBlock':{'cidr':"
                      "'10.0.0.0/8','except':['11.0.0.0/16']}},{},{'ipBlock':{'cidr':'x'}}]}]}}",
                 NULL, "spec.ingress[0].from[0].ipBlock.except[0]|FieldValueInvalid");
    assert_cause(kind, META "'spec':{'podSelector':{},'ingress':[{'from':[{}]}]}}", NULL,
                 "spec.ingress[0].from[0]|FieldValueRequired");
}

static void ambiguous_hosts_and_paths_are_refused(void **state)
{
    (void)state;
    const char *kind = "ingresses.networking.k8s.io";
#define RULE(host, path)                                                                           \
    META "'spec':{'rules':[{'host':'" host "','http':{'paths':[{'path':'" path                     \
         "','pathType':'Prefix','backend':{'service':{'name':'a','port':{'number':1}}}}]}}]}}"
    assert_cause(kind, RULE("1.2.3.4", "/"), NULL,
                 "spec.rules[0].host|FieldValueInvalid|Invalid value: \"1.2.3.4\": must be a DNS "
                 "name, not an IP address");
    assert_cause(kind, RULE("*.a_b", "/"), NULL, "spec.rules[0].host|FieldValueInvalid");
    assert_cause(kind, RULE("*.a.b", "/x"), NULL, "");
    assert_cause(kind, RULE("a.b", "/a/../b"), NULL,
                 "spec.rules[0].http.paths[0].path|FieldValueInvalid|Invalid value: \"/a/../b\": "
                 "must not contain '/../'");
    assert_cause(kind, RULE("a.b", "/a/.."), NULL, "cannot end with '/..'");
    assert_cause(kind,
                 META "'spec':{'defaultBackend':{'service':{'name':'a','port':{'number':1}}},"
                      "'tls':[{'hosts':['A_b']}]}}",
                 NULL, "spec.tls[0].hosts[0]|FieldValueInvalid");
}

static void addresses_belong_to_one_object(void **state)
{
    static const char addresses[] = "ipaddresses.networking.k8s.io";
    (void)state;
#define ADDRESS(name, parent) "{'metadata':{'name':'" name "'},'spec':{'parentRef':{" parent "}}}"
#define WEB                   "'resource':'services','namespace':'default','name':'web'"
    assert_cause(addresses, ADDRESS("10.0.0.1", WEB), NULL, "");
    assert_cause(addresses, ADDRESS("2001:db8::1", WEB), NULL, "");
    assert_cause(addresses, ADDRESS("2001:db8:0::1", WEB), NULL, "metadata.name|FieldValueInvalid");
    assert_cause(addresses, ADDRESS("web", WEB), NULL, "metadata.name|FieldValueInvalid");
    assert_cause(addresses, ADDRESS("10.0.0.1", "'name':'web'"), NULL,
                 "spec.parentRef.resource|FieldValueRequired");
    assert_cause(addresses, ADDRESS("10.0.0.1", WEB), ADDRESS("10.0.0.1", "'name':'a'"),
                 "spec.parentRef|FieldValueInvalid");
}

static void ranges_of_services_only_grow_by_a_family(void **state)
{
    static const char ranges[] = "servicecidrs.networking.k8s.io";
    (void)state;
#define RANGES(list) META "'spec':{'cidrs':[" list "]}}"
    assert_cause(ranges, RANGES("'10.0.0.0/24','fd00::/112'"), RANGES("'10.0.0.0/24'"), "");
    assert_cause(
        ranges, RANGES("'10.1.0.0/24'"), RANGES("'10.0.0.0/24'"),
        "spec.cidrs[0]|FieldValueInvalid|Invalid value: \"10.1.0.0/24\": field is immutable");
    assert_cause(ranges, RANGES("'10.0.0.0/24','10.1.0.0/24'"), NULL,
                 "may specify no more than one IP for each IP family");
    assert_cause(ranges, RANGES("'10.0.0.0'"), NULL, "spec.cidrs[0]|FieldValueInvalid");
    assert_cause(ranges, META "'spec':{}}", NULL, "spec.cidrs|FieldValueRequired");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_of_services_with_external_traffic),
        cmocka_unit_test(ingresses_need_backends),
        cmocka_unit_test(ambiguous_hosts_and_paths_are_refused),
        cmocka_unit_test(addresses_belong_to_one_object),
        cmocka_unit_test(ranges_of_services_only_grow_by_a_family),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
