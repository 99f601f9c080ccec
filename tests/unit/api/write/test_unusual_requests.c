/* Unusual requests that get the answer of Kubernetes. Texts have ' for ". */
#include "api/local_http.h"

#include "kube/validation/validate.h"

#define CRDS  "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
#define LAMPS "/apis/example.com/v1/namespaces/default/lamps"
#define LAMP  "'apiVersion':'example.com/v1','kind':'Lamp'"
#define MERGE "Content-Type: application/merge-patch+json\r\n"
#define APPLY "Content-Type: application/apply-patch+yaml\r\n"
#define PROTO "Accept: application/vnd.kubernetes.protobuf"
#define META  ";g=meta.k8s.io;v=v1\r\n"

static struct mp ask(struct local_cluster *c, const char *method, const char *target,
                     const char *headers, const char *text, int status)
{
    mem_auto char *json = mem_strdup(text);
    for (char *p = json; (p = strchr(p, '\''));) *p = '"';
    struct mp doc = request_with(c, method, target, headers, str_of(json));
    if (last_response->status != status)
        fail_msg("%s %s: %d %s", method, target, last_response->status, last_response->body.data);
    return doc;
}

static bool warns_of(const char *text)
{
    return strstr(last_response->headers.data, text);
}

static void define_lamps(struct local_cluster *c)
{
    ask(c, "POST", CRDS, NULL,
        "{'metadata':{'name':'lamps.example.com'},'spec':{'group':'example.com','scope':'"
        "Namespaced',"
        "'names':{'plural':'lamps','kind':'Lamp'},'versions':[{'name':'v1','served':true,'storage':"
        "true,'schema':{'openAPIV3Schema':{'type':'object'}}}]}}",
        201);
    ask(c, "PATCH", CRDS "/lamps.example.com/status", MERGE,
        "{'status':{'conditions':[{'type':'Established','status':'True'}]}}", 200);
}

static void disable_legacy_behavior(struct local_cluster *c)
{
    ask(c, "POST", "/api/v1/namespaces", NULL,
        "{'metadata':{'name':'kube-system','labels':{'logship.io/legacy-behavior':'disabled'}}}",
        201);
}

static void lax_answers_are_legacy_behavior(void **state)
{
    static const struct {
        const char *method, *target, *headers, *body;
        int legacy, current;
    } cases[] = {
        {"HEAD", PODS, NULL, "", 200, 405},
        {"HEAD", "/livez", NULL, "", 200, 200},
        {"HEAD", "/api", NULL, "", 200, 200},
        {"GET", PODS "/p?export=true", NULL, "", 200, 400},
        {"GET", PODS "/p?export=false", NULL, "", 200, 200},
        {"GET", "/api/", "Accept: application\r\n", "", 200, 406},
        {"GET", "/apis",
         "Accept: application/json;as=APIGroupDiscoveryList;g=apidiscovery.k8s.io;v=v2\r\n", "",
         200, 200},
        {"GET", PODS, "Accept: application/json" META, "", 200, 406},
        {"GET", PODS "?includeObject=All", "Accept: application/json;as=Table" META, "", 200, 400},
        {"GET", LAMPS, PROTO "\r\n", "", 200, 406},
        {"GET", LAMPS, PROTO ",application/json\r\n", "", 200, 200},
        {"POST", LAMPS "?dryRun=All", NULL, "{'metadata':{'name':'l'}}", 201, 400},
        {"POST", LAMPS "?dryRun=All", NULL, "{'kind':'Lamp','metadata':{'name':'l'}}", 201, 400},
        {"POST", "/apis/example.com/v1/lamps", NULL, "{" LAMP ",'metadata':{'name':'l'}}", 404,
         404},
        {"DELETE", "/apis/example.com/v1/lamps", NULL, "", 404, 404},
        {"DELETE", "/api/v1/pods", NULL, "", 405, 405},
        {"POST", CONFIGMAPS "?dryRun=All", NULL, "{'apiVersion':'/v1','metadata':{'name':'m'}}",
         201, 201},
        {"POST", PODS "/p/eviction?dryRun=All", NULL, "{'apiVersion':'policy/v2'}", 201, 400},
        {"POST", PODS "/p/eviction?dryRun=All", NULL, "{'apiVersion':'policy/v1beta1'}", 201, 201},
    };
    struct local_cluster *c = *state;
    define_lamps(c);
    ask(c, "POST", PODS, NULL,
        "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c','image':'i'}]}}", 201);
    for (int is_legacy = 1; is_legacy >= 0; is_legacy--) {
        if (!is_legacy) disable_legacy_behavior(c);
        for (size_t i = 0; i < COUNT_OF(cases); i++)
            ask(c, cases[i].method, cases[i].target, cases[i].headers, cases[i].body,
                is_legacy ? cases[i].legacy : cases[i].current);
    }
    ask(c, "POST", "/api/v1/namespaces/default/serviceaccounts", NULL,
        "{'metadata':{'name':'a','annotations':{'kubernetes.io/enforce-mountable-secrets':''}}}",
        201);
    assert_true(warns_of("deprecated in v1.32+"));
    ask(c, "PATCH", "/api/v1/namespaces/default/serviceaccounts/a", MERGE,
        "{'metadata':{'labels':{'a':'b'}}}", 200);
    assert_false(warns_of("deprecated in v1.32+"));
}

static void watches_use_the_format_that_the_client_can_read(void **state)
{
    struct local_cluster *c = *state;
    define_lamps(c);
    ask(c, "POST", LAMPS, NULL, "{" LAMP ",'metadata':{'name':'l'}}", 201);
    ask(c, "GET", LAMPS "?watch=1", "Accept: application/yaml\r\n", "", 406);
    assert_string_equal(last_response->type.data, "application/yaml");
    assert_non_null(strstr(last_response->body.data, "application/json;stream=watch"));
    struct response *w = request_begin(c, "GET", LAMPS "?watch=1",
                                       PROTO ";as=PartialObjectMetadata" META, (struct str){0});
    struct deadline until = deadline_new();
    while (!w->body.len && !deadline_has_passed(until)) uv_run(&c->loop, UV_RUN_ONCE);
    assert_string_equal(w->type.data, "application/vnd.kubernetes.protobuf;stream=watch");
    assert_non_null(memmem(w->body.data, w->body.len, "k8s", sizeof "k8s"));
    response_free(c, w);
}

static void faults_of_fields_are_worded_and_ordered_as_in_kubernetes(void **state)
{
    static const struct {
        const char *method, *target, *headers, *body, *ending;
    } cases[] = {
        {"POST", PODS, NULL,
         "{'z':1,'z':2,'spec':{'containers':[{'name':'a','name':'b','x':1}]},'a':1}",
         "error: unknown field \"z\", duplicate field \"spec.containers[0].name\", unknown field "
         "\"spec.containers[0].x\", unknown field \"a\""},
        {"POST", CONFIGMAPS, "Content-Type: application/yaml\r\n", "z: 1\nz: 2\na: 1\n",
         "error: yaml: unmarshal errors:\n  line 2: key \"z\" already set in map, unknown field "
         "\"a\", unknown field \"z\""},
        {"PATCH", CONFIGMAPS "/c000", MERGE, "{'z':1,'z':2,'a':1}",
         "error: duplicate field \"z\", unknown field \"a\", unknown field \"z\""},
        {"PATCH", CONFIGMAPS "/c000", "Content-Type: application/json-patch+json\r\n",
         "[{'op':'add','path':'/a','value':1,'x':1},{'op':'add','op':'add','path':'/a','value':1}]",
         "error: json patch unknown field \"[0].x\", json patch duplicate field \"[1].op\", "
         "unknown field \"a\""},
        {"PATCH", CONFIGMAPS "/c000", APPLY,
         "\n{\n\t'apiVersion': 'v1',\n\t'kind': 'ConfigMap',\n\t'kind': 'ConfigMap'\n}",
         "YAML to JSON: yaml: unmarshal errors:\n  line 5: key \"kind\" already set in map"},
    };
    struct local_cluster *c = *state;
    create_configmaps(c, 1);
    define_lamps(c);
    disable_legacy_behavior(c);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        mem_auto char *target =
            mem_printf("%s?fieldValidation=Strict&fieldManager=m", cases[i].target);
        struct mp doc = ask(c, cases[i].method, target, cases[i].headers, cases[i].body, 400);
        if (!str_ends(mp_str(mp_get(doc, "message")), cases[i].ending))
            fail_msg("%s", last_response->body.data);
    }
    ask(c, "POST", LAMPS, NULL, "{" LAMP ",'metadata':{'name':'l','finalizers':['bare']}}", 201);
    assert_true(warns_of("prefer a domain-qualified finalizer name to avoid"));
    ask(c, "PATCH", LAMPS "/l", MERGE, "{'metadata':{'finalizers':['bare','a.io/b']}}", 200);
    assert_false(warns_of("finalizer"));
}

#define OWNER     "{'apiVersion':'v1','kind':'Node','name':'n','uid':'1'}"
#define REORDERED "{'uid':'1','name':'n','kind':'Node','apiVersion':'v1'}"
#define RENAMED   "{'apiVersion':'v1','kind':'Node','name':'other','uid':'1'}"

static void repeated_owner_references_are_dropped_with_a_warning(void **state)
{
    static const char *const kinds[][2] = {{CONFIGMAPS, "'kind':'ConfigMap'"}, {LAMPS, LAMP}};
    struct local_cluster *c = *state;
    define_lamps(c);
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        mem_auto char *path = mem_printf("%s/o", kinds[i][0]);
        mem_auto char *body =
            mem_printf("{%s,'metadata':{'name':'o','ownerReferences':[" OWNER "," REORDERED "]}}",
                       kinds[i][1]);
        struct mp doc = ask(c, "POST", kinds[i][0], NULL, body, 201);
        assert_int_equal(mp_path(doc, "metadata.ownerReferences").count, 1);
        assert_int_equal(mp_path(doc, "metadata.managedFields").count, 1);
        assert_true(warns_of("contains duplicate entries; API server"));
        doc = ask(c, "PATCH", path, MERGE,
                  "{'metadata':{'ownerReferences':[" OWNER "," RENAMED "," OWNER "]}}", 200);
        assert_int_equal(mp_path(doc, "metadata.ownerReferences").count, 2);
        assert_true(warns_of("after mutating admission happens") && warns_of("observed: 1\""));
    }
}

static void of_managers_with_one_name_the_last_is_kept(void **state)
{
    struct local_cluster *c = *state;
    ask(c, "PATCH", CONFIGMAPS "/m?fieldManager=a", APPLY,
        "{'apiVersion':'v1','kind':'ConfigMap','data':{'a':'1'}}", 201);
    ask(c, "PATCH", CONFIGMAPS "/m?fieldManager=b", APPLY,
        "{'apiVersion':'v1','kind':'ConfigMap','data':{'b':'1'}}", 200);
    struct mp doc =
        ask(c, "PATCH", CONFIGMAPS "/m", "Content-Type: application/json-patch+json\r\n",
            "[{'op':'replace','path':'/metadata/managedFields/1/manager','value':'a'}]", 200);
    struct mp managers = mp_path(doc, "metadata.managedFields");
    assert_int_equal(managers.count, 1);
    assert_int_equal(mp_path(mp_at(managers, 0), "fieldsV1.f:data.f:b").type, MP_MAP);
    ask(c, "PATCH", CONFIGMAPS "/m?fieldManager=a", APPLY,
        "{'apiVersion':'v1','kind':'ConfigMap','data':{'b':'2'}}", 200);
}

static void a_status_write_gets_defaults_and_may_clear_claims(void **state)
{
    struct local_cluster *c = *state;
    static const char *const bodies[] = {
        "{'metadata':{'name':'default'}}",
        "{'metadata':{'name':'default'},'status':{'conditions':[{'type':'A','status':'True'}]}}"};
    for (size_t i = 0; i < COUNT_OF(bodies); i++)
        assert_text(ask(c, "PUT", "/api/v1/namespaces/default/status", NULL, bodies[i], 200),
                    "status.phase", "Active");
    ask(c, "POST", PODS, NULL,
        "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c','image':'i'}],'resourceClaims':"
        "[{'name':'r','resourceClaimTemplateName':'t'}]}}",
        201);
    ask(c, "PATCH", PODS "/p/status", MERGE,
        "{'status':{'resourceClaimStatuses':[{'name':'r','resourceClaimName':'x'}]}}", 200);
    struct mp doc =
        ask(c, "PATCH", PODS "/p/status", MERGE, "{'status':{'resourceClaimStatuses':null}}", 200);
    assert_int_equal(mp_path(doc, "status.resourceClaimStatuses").type, MP_END);
}

static void a_limit_range_needs_no_name_and_no_sense(void **state)
{
    struct mp doc =
        ask(*state, "POST", "/api/v1/namespaces/default/limitranges", NULL,
            "{'metadata':{},'spec':{'limits':[{'type':'Container','default':{'cpu':'-1'}}]}}", 201);
    assert_true(mp_str(mp_path(doc, "metadata.name")).n);
    assert_true(warns_of("[cpu] is negative"));
    ask(*state, "POST", PODS, NULL,
        "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c','image':'i'}]}}", 422);
}

static void a_volume_knows_when_its_phase_changed(void **state)
{
#define VOLUMES  "/api/v1/persistentvolumes"
#define LONG_AGO "2001-01-01T00:00:00Z"
    static const char since[] = "status.lastPhaseTransitionTime";
    ask(*state, "POST", VOLUMES, NULL,
        "{'metadata':{'name':'v'},'spec':{'capacity':{'storage':'1'},'accessModes':['ReadWriteOnce'"
        "],'hostPath':{'path':'/v'}}}",
        201);
    assert_text(ask(*state, "PATCH", VOLUMES "/v/status", MERGE,
                    "{'status':{'phase':'Available','lastPhaseTransitionTime':'" LONG_AGO "'}}",
                    200),
                since, LONG_AGO);
    assert_text(ask(*state, "PATCH", VOLUMES "/v/status", MERGE,
                    "{'status':{'lastPhaseTransitionTime':null}}", 200),
                since, LONG_AGO);
    struct mp doc =
        ask(*state, "PATCH", VOLUMES "/v/status", MERGE, "{'status':{'phase':null}}", 200);
    assert_text(doc, "status.phase", "Pending");
    assert_true(str_cmp(mp_str(mp_path(doc, since)), STR(LONG_AGO)) > 0);
}

static struct mp narrowed_by_label_keys(struct local_cluster *c)
{
    struct mp doc =
        ask(c, "POST", PODS, NULL,
            "{'metadata':{'generateName':'p','labels':{'a':'1','b':'2'}},'spec':{'containers':[{'"
            "name':'c','image':'i'}],"
            "'affinity':{'podAffinity':{'preferredDuringSchedulingIgnoredDuringExecution':[{'"
            "weight':1,'podAffinityTerm':{'topologyKey':'t',"
            "'labelSelector':{},'matchLabelKeys':['a','c'],'mismatchLabelKeys':['b']}}]}}}}",
            201);
    struct mp terms =
        mp_path(doc, "spec.affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution");
    return mp_path(mp_at(terms, 0), "podAffinityTerm.labelSelector.matchExpressions");
}

static void label_keys_enter_the_selectors_without_legacy_behavior(void **state)
{
    assert_int_equal(narrowed_by_label_keys(*state).count, 0);
    disable_legacy_behavior(*state);
    struct mp added = narrowed_by_label_keys(*state);
    assert_int_equal(added.count, 2);
    assert_text(mp_at(added, 0), "key", "a");
    assert_text(mp_at(added, 0), "operator", "In");
    assert_text(mp_at(added, 1), "operator", "NotIn");
    assert_true(mp_list_has(mp_get(mp_at(added, 1), "values"), STR("2")));
}

static void pod_ranges_may_overlap_only_under_envtest(void **state)
{
    const char *node = "{'metadata':{'generateName':'n'},'spec':{'podCIDR':'10.244.9.0/24'}}";
    ask(*state, "POST", "/api/v1/nodes", NULL, node, 201);
    ask(*state, "POST", "/api/v1/nodes", NULL, node, 422);
    validate_supports_everything = true;
    ask(*state, "POST", "/api/v1/nodes", NULL, node, 201);
    validate_supports_everything = false;
}

static void a_refused_format_is_reported_in_a_format_that_the_client_accepts(void **state)
{
    struct local_cluster *c = *state;
    define_lamps(c);
    disable_legacy_behavior(c);
    ask(c, "GET", LAMPS, PROTO "\r\n", "", 406);
    assert_memory_equal(last_response->body.data, "k8s\0", 4);
    ask(c, "GET", PODS "?watch=1", "Accept: application/yaml;as=Table" META, "", 406);
    assert_int_equal(last_response->body.data[0], '{');
}

static void a_list_checks_its_continue_token_before_its_version(void **state)
{
    struct local_cluster *c = *state;
    create_configmaps(c, 2);
    struct mp page = ask(c, "GET", CONFIGMAPS "?limit=1", NULL, "", 200);
    mem_auto char *next = mem_printf(CONFIGMAPS "?resourceVersion=x&continue=%.*s",
                                     STR_ARGS(mp_str(mp_path(page, "metadata.continue"))));
    assert_text(ask(c, "GET", next, NULL, "", 400), "message",
                "specifying resource version is not allowed when using continue");
    assert_text(ask(c, "GET", CONFIGMAPS "?resourceVersion=x&continue=x", NULL, "", 400), "message",
                "invalid continue token: continue key is not valid");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_limit_range_needs_no_name_and_no_sense),
        TEST(a_volume_knows_when_its_phase_changed),
        TEST(label_keys_enter_the_selectors_without_legacy_behavior),
        TEST(pod_ranges_may_overlap_only_under_envtest),
        TEST(lax_answers_are_legacy_behavior),
        TEST(watches_use_the_format_that_the_client_can_read),
        TEST(faults_of_fields_are_worded_and_ordered_as_in_kubernetes),
        TEST(repeated_owner_references_are_dropped_with_a_warning),
        TEST(of_managers_with_one_name_the_last_is_kept),
        TEST(a_status_write_gets_defaults_and_may_clear_claims),
        TEST(a_refused_format_is_reported_in_a_format_that_the_client_accepts),
        TEST(a_list_checks_its_continue_token_before_its_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
