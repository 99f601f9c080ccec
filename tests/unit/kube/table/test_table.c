/* The cells of most kinds, compared with those of Kubernetes. */
#include "kube/table/table_helper.h"

static void nodes_show_readiness_roles_and_what_they_run(void **state)
{
    (void)state;
    assert_cells((struct given){"nodes", "{'metadata':{}}", NULL, NULL, 0},
                 "['obj','Unknown','<none>'," AGE
                 ",'','<none>','<none>','<unknown>','<unknown>','<unknown>']");
    assert_cells(
        (struct given){"nodes",
                       "{'metadata':{'labels':{'node-role.kubernetes.io/worker':'',"
                       "'kubernetes.io/role':'boss'}},'spec':{'unschedulable':true}}",
                       "{'conditions':[{'type':'DiskPressure','status':'False'},{'type':'Ready',"
                       "'status':'True'}],'addresses':[{'type':'InternalIP','address':'1.2.3.4'}],"
                       "'nodeInfo':{'kubeletVersion':'v1','osImage':'Debian','kernelVersion':'6',"
                       "'containerRuntimeVersion':'r://1'}}",
                       NULL, 0},
        "['obj','Ready,SchedulingDisabled','boss,worker'," AGE
        ",'v1','1.2.3.4','<none>','Debian','6','r://1']");
    assert_cells((struct given){"nodes", "{'metadata':{}}",
                                "{'conditions':[{'type':'Ready','status':'Unknown'}]}", NULL, 0},
                 "['obj','NotReady','<none>'," AGE
                 ",'','<none>','<none>','<unknown>','<unknown>','<unknown>']");
}

static void services_and_endpoints_show_where_they_are(void **state)
{
    (void)state;
    assert_cells((struct given){"services",
                                "{'metadata':{},'spec':{'type':'NodePort','clusterIP':'10.0.0.1',"
                                "'selector':{'a':'b'},'ports':[{'port':80,'nodePort':30000,"
                                "'protocol':'TCP'},{'port':53,'protocol':'UDP'}]}}",
                                NULL, NULL, 0},
                 "['obj','NodePort','10.0.0.1','<none>','80:30000/TCP,53/UDP'," AGE ",'a=b']");
    assert_cells(
        (struct given){"services", "{'metadata':{},'spec':{'type':'LoadBalancer'}}", NULL, NULL, 0},
        "['obj','LoadBalancer','<none>','<pending>','<none>'," AGE ",'<none>']");
    assert_cells(
        (struct given){"services",
                       "{'metadata':{},'spec':{'type':'ExternalName','externalName':'x.y'}}", NULL,
                       NULL, 0},
        "['obj','ExternalName','<none>','x.y','<none>'," AGE ",'<none>']");
    assert_cells((struct given){"endpoints",
                                "{'metadata':{},'subsets':[{'addresses':[{'ip':'1.1.1.1'},{'ip':"
                                "'1.1.1.2'}],'ports':[{'port':80},{'port':81}]}]}",
                                NULL, NULL, 0},
                 "['obj','1.1.1.1:80,1.1.1.2:80,1.1.1.1:81 + 1 more...'," AGE "]");
    assert_cells((struct given){"endpoints",
                                "{'metadata':{},'subsets':[{'notReadyAddresses':[{'ip':'1.1.1.1'}],"
                                "'ports':[{'port':80}]}]}",
                                NULL, NULL, 0},
                 "['obj',''," AGE "]");
    assert_cells((struct given){"endpointslices.discovery.k8s.io",
                                "{'metadata':{},'addressType':'IPv4','endpoints':[],'ports':["
                                "{'port':80,'name':'a'},{'name':'b'},{}]}",
                                NULL, NULL, 0},
                 "['obj','IPv4','80,b,*','<unset>'," AGE "]");
    assert_cells((struct given){"endpoints", "{'metadata':{}}", NULL, NULL, 0},
                 "['obj','<none>'," AGE "]");
}

static void ingresses_show_hosts_and_volumes_their_claims(void **state)
{
    (void)state;
    assert_cells((struct given){"ingresses.networking.k8s.io",
                                "{'metadata':{},'spec':{'tls':[{}],'rules':[{'host':'a'},{'host':"
                                "'b'},{'host':'c'},{'host':'d'}]}}",
                                "{'loadBalancer':{'ingress':[{'ip':'1.2.3.4'}]}}", NULL, 0},
                 "['obj','<none>','a,b,c + 1 more...','1.2.3.4','80, 443'," AGE "]");
    assert_cells((struct given){"persistentvolumes",
                                "{'metadata':{},'spec':{'capacity':{'storage':'1Gi'},'accessModes':"
                                "['ReadWriteMany','ReadWriteOnce'],'claimRef':{'namespace':'n',"
                                "'name':'c'}}}",
                                "{'phase':'Bound'}", NULL, 0},
                 "['obj','1Gi','RWO,RWX','','Bound','n/c','','<unset>',''," AGE ",'<unset>']");
    assert_cells((struct given){"persistentvolumeclaims",
                                "{'metadata':{},'spec':{'volumeName':'v','storageClassName':'s'}}",
                                "{'phase':'Bound','capacity':{'storage':'2Gi'}}", NULL, 0},
                 "['obj','Bound','v','2Gi','','s','<unset>'," AGE ",'<unset>']");
    assert_cells((struct given){"resourcequotas", "{'metadata':{}}",
                                "{'hard':{'pods':'10','limits.cpu':'2','cpu':'1'},'used':"
                                "{'pods':'3'}}",
                                NULL, 0},
                 "['obj','cpu: 0/1, pods: 3/10','limits.cpu: 0/2'," AGE "]");
}

static void newer_kinds_have_their_columns(void **state)
{
    (void)state;
    static const struct {
        const char *kind, *body, *status, *want;
    } rows[] = {
        {"ipaddresses.networking.k8s.io",
         "{'metadata':{},'spec':{'parentRef':{'group':'gateway.networking.k8s.io','resource':"
         "'gateways','namespace':'n','name':'g'}}}",
         NULL, "['obj','gateways.gateway.networking.k8s.io/n/g']"},
        {"validatingadmissionpolicies.admissionregistration.k8s.io",
         "{'metadata':{},'spec':{'validations':[{}],'paramKind':{'apiVersion':'v1','kind':'A'}}}",
         NULL, "['obj',1,'v1/A'," AGE "]"},
        {"mutatingadmissionpolicybindings.admissionregistration.k8s.io",
         "{'metadata':{},'spec':{'policyName':'p','paramRef':{'name':'a'}}}", NULL,
         "['obj','p','*/a'," AGE "]"},
        {"resourceclaims.resource.k8s.io", "{'metadata':{}}",
         "{'allocation':{},'reservedFor':[{}]}", "['obj','allocated,reserved'," AGE "]"},
        {"resourceclaims.resource.k8s.io", "{'metadata':{}}", "{}", "['obj','pending'," AGE "]"},
        {"csidrivers.storage.k8s.io",
         "{'metadata':{},'spec':{'attachRequired':true,'tokenRequests':[{'audience':'a'},{"
         "'audience':'b'}]}}",
         NULL, "['obj',true,false,false,'a,b',false,'<unset>'," AGE "]"},
        {"certificatesigningrequests.certificates.k8s.io",
         "{'metadata':{},'spec':{'signerName':'s','username':'u','expirationSeconds':86400}}", "{}",
         "['obj'," AGE ",'s','u','24h','Pending']"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        assert_cells((struct given){rows[i].kind, rows[i].body, rows[i].status, NULL, 0},
                     rows[i].want);
}

static void bindings_show_role_and_subjects(void **state)
{
    (void)state;
    assert_cells((struct given){"rolebindings.rbac.authorization.k8s.io",
                                "{'metadata':{},'roleRef':{'kind':'Role','name':'r'},'subjects':["
                                "{'kind':'User','name':'u'},{'kind':'ServiceAccount','namespace':"
                                "'n','name':'s'},{'kind':'User','name':'v'}]}",
                                NULL, NULL, 0},
                 "['obj','Role/r'," AGE ",'u, v','','n/s']");
}

static void missing_numbers_have_a_fallback(void **state)
{
    (void)state;
    assert_cells((struct given){"prioritylevelconfigurations.flowcontrol.apiserver.k8s.io",
                                "{'metadata':{},'spec':{'type':'Limited','limited':{"
                                "'assuredConcurrencyShares':5}}}",
                                NULL, NULL, 0},
                 "['obj','Limited',5,'<none>','<none>','<none>'," AGE "]");
    assert_cells((struct given){"podsecuritypolicies.policy",
                                "{'metadata':{},'spec':{'privileged':true}}", NULL, NULL, 0},
                 "['obj','true','','','','','',false,'']");
}

static void events_show_reason_object_and_source(void **state)
{
    (void)state;
    assert_cells(
        (struct given){"events",
                       "{'metadata':{},'type':'Warning','reason':'Failed','message':"
                       "' no image\\n','count':4,'firstTimestamp':'1970-01-12T13:40:00Z',"
                       "'lastTimestamp':'1970-01-12T13:46:35Z','source':{'component':'n',"
                       "'host':'h'},'involvedObject':{'kind':'Pod','name':'p','fieldPath':"
                       "'spec.containers{c}'}}",
                       NULL, NULL, 0},
        "['5s','Warning','Failed','pod/p','spec.containers{c}','n, h','no image','6m40s',4,"
        "'obj']");
    assert_cells((struct given){"events",
                                "{'metadata':{},'series':{'count':2,'lastObservedTime':"
                                "'1970-01-12T13:46:35.000000Z'},'eventTime':"
                                "'1970-01-12T13:40:00.000000Z','reportingComponent':'c',"
                                "'reportingInstance':'i','involvedObject':{'kind':'Node'}}",
                                NULL, NULL, 0},
                 "['5s','','','node','','c, i','','6m40s',2,'obj']");
    assert_cells((struct given){"events", "{'metadata':{}}", NULL, NULL, 0},
                 "['<unknown>','','','','','','','<unknown>',1,'obj']");
}

static void small_kinds_have_one_cell_of_their_own(void **state)
{
    (void)state;
    assert_cells((struct given){"namespaces", "{'metadata':{}}", "{'phase':'Active'}", NULL, 0},
                 "['obj','Active'," AGE "]");
    assert_cells((struct given){"secrets", "{'metadata':{},'type':'Opaque','data':{'a':'','b':''}}",
                                NULL, NULL, 0},
                 "['obj','Opaque',2," AGE "]");
    assert_cells((struct given){"configmaps",
                                "{'metadata':{},'data':{'a':''},'binaryData':{'b':''}}", NULL, NULL,
                                0},
                 "['obj',2," AGE "]");
    assert_cells((struct given){"serviceaccounts", "{'metadata':{},'secrets':[{}]}", NULL, NULL, 0},
                 "['obj',1," AGE "]");
    assert_cells((struct given){"leases.coordination.k8s.io",
                                "{'metadata':{},'spec':{'holderIdentity':'me'}}", NULL, NULL, 0},
                 "['obj','me'," AGE "]");
}

static void every_row_has_as_many_cells_as_there_are_columns(void **state)
{
    (void)state;
    for (unsigned i = 0; i < kind_count(); i++) {
        const struct kind *k = kind_at(i);
        struct buf columns buf_auto = BUF_INIT, row buf_auto = BUF_INIT, a buf_auto = BUF_INIT;
        struct buf b buf_auto = BUF_INIT, body buf_auto = doc_of("{'metadata':{}}");
        struct object *o =
            object_new(ident_new(k, k->namespaced ? istr_of("default") : NULL, STR("o")),
                       doc_from_buf(&body), NULL);
        table_put_columns(k, false, &columns);
        table_put_cells(&(struct table){.now_s = NOW}, o, &row);
        object_unref(o);
        assert_int_equal(json_parse(columns.data, columns.len, &a, NULL), 0);
        assert_int_equal(json_parse(row.data, row.len, &b, NULL), 0);
        assert_int_equal(doc_mp(&a).count, doc_mp(&b).count);
        assert_true(mp_str(mp_get(mp_at(doc_mp(&a), 0), "description")).n > 0);
    }
}

static void architecture_default_class_and_hidden_failure(void **state)
{
    (void)state;
    assert_cells((struct given){"nodes", "{'metadata':{}}",
                                "{'nodeInfo':{'kernelVersion':'6.1','architecture':'arm64'}}", NULL,
                                0},
                 "['obj','Unknown','<none>'," AGE
                 ",'','<none>','<none>','<unknown>','6.1 (arm64)','<unknown>']");
    assert_cells(
        (struct given){
            "ingressclasses.networking.k8s.io",
            "{'metadata':{'annotations':{'ingressclass.kubernetes.io/is-default-class':'true'}}}",
            NULL, NULL, 0},
        "['obj (default)','','<none>'," AGE "]");
    assert_cells((struct given){"pods", "{'metadata':{},'spec':{'containers':[{},{}]}}",
                                "{'phase':'Failed','containerStatuses':[{'state':{'terminated':{'"
                                "reason':'Completed'}}},"
                                "{'state':{'terminated':{'exitCode':137,'reason':'OOMKilled'}}}]}",
                                NULL, 0},
                 "['obj','0/2','OOMKilled','0'," AGE ",'<none>','<none>','<none>','<none>']");
}

static void an_unavailable_api_service_shows_the_reason(void **state)
{
    (void)state;
    assert_cells(
        (struct given){
            "apiservices.apiregistration.k8s.io",
            "{'metadata':{},'spec':{'service':{'namespace':'a','name':'b'}}}",
            "{'conditions':[{'type':'Available','status':'False','reason':'MissingEndpoints'}]}",
            NULL, 0},
        "['obj','a/b','False (MissingEndpoints)'," AGE "]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nodes_show_readiness_roles_and_what_they_run),
        cmocka_unit_test(services_and_endpoints_show_where_they_are),
        cmocka_unit_test(ingresses_show_hosts_and_volumes_their_claims),
        cmocka_unit_test(newer_kinds_have_their_columns),
        cmocka_unit_test(bindings_show_role_and_subjects),
        cmocka_unit_test(missing_numbers_have_a_fallback),
        cmocka_unit_test(events_show_reason_object_and_source),
        cmocka_unit_test(small_kinds_have_one_cell_of_their_own),
        cmocka_unit_test(every_row_has_as_many_cells_as_there_are_columns),
        cmocka_unit_test(architecture_default_class_and_hidden_failure),
        cmocka_unit_test(an_unavailable_api_service_shows_the_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
