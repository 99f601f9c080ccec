/* What clients of Kubernetes 1.36 rely on, and 1.20 did not have. Texts have ' for ". */
#include "api/local_http.h"

#define SERVICES "/api/v1/namespaces/default/services"
#define CLASSES  "/apis/networking.k8s.io/v1/ingressclasses"
#define BUDGETS  "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
#define CRDS     "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
#define LAMPS    "/apis/example.com/v1/namespaces/default/lamps"

static char *quoted(const char *text)
{
    char *json = mem_strdup(text);
    for (char *p = json; (p = strchr(p, '\''));) *p = '"';
    return json;
}

static struct mp answered(struct mp doc, int status)
{
    if (last_response->status != status) fail_msg("%s", last_response->body.data);
    return doc;
}

static struct mp post(struct local_cluster *c, const char *target, const char *text, int status)
{
    mem_auto char *json = quoted(text);
    return answered(request(c, "POST", target, json), status);
}

static struct mp patch(struct local_cluster *c, const char *target, const char *text, int status)
{
    mem_auto char *json = quoted(text);
    return answered(request_patch(c, "merge-patch", target, json), status);
}

static void assert_says(struct mp status, const char *part)
{
    struct str message = mp_str(mp_get(status, "message"));
    if (!memmem(message.p, message.n, part, strlen(part))) fail_msg("%.*s", STR_ARGS(message));
}

static void assert_selects(struct local_cluster *c, const char *target, const char *name)
{
    struct mp list = answered(request(c, "GET", target, NULL), 200);
    assert_int_equal(item_count(list), 1);
    assert_text(mp_at(mp_get(list, "items"), 0), "metadata.name", name);
}

static void services_pods_and_slices_have_their_field_selectors(void **state)
{
    struct local_cluster *c = *state;
    post(c, SERVICES, "{'metadata':{'name':'headless'},'spec':{'clusterIP':'None'}}", 201);
    post(c, SERVICES, "{'metadata':{'name':'2nd'},'spec':{'type':'NodePort','ports':[{'port':1}]}}",
         201);
    assert_selects(c, SERVICES "?fieldSelector=spec.clusterIP!=None", "2nd");
    assert_selects(c, SERVICES "?fieldSelector=spec.type=ClusterIP", "headless");
    post(c, PODS,
         "{'metadata':{'name':'host'},'spec':{'hostNetwork':true,'containers':[{'name':'c','image':"
         "'i'}]}}",
         201);
    post(c, PODS, "{'metadata':{'name':'own'},'spec':{'containers':[{'name':'c','image':'i'}]}}",
         201);
    assert_selects(c, PODS "?fieldSelector=spec.hostNetwork=true", "host");
    assert_selects(c, PODS "?fieldSelector=spec.hostNetwork=false", "own");
    post(c, "/apis/resource.k8s.io/v1/resourceslices",
         "{'metadata':{'name':'s'},'spec':{'driver':'d.io','nodeName':'n','pool':{'name':'p','"
         "resourceSliceCount':1}}}",
         201);
    assert_selects(
        c, "/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.driver=d.io,spec.nodeName=n",
        "s");
}

static void load_balancers_get_their_defaults_and_lose_them_with_their_type(void **state)
{
    struct local_cluster *c = *state;
    struct mp doc =
        post(c, SERVICES,
             "{'metadata':{'name':'s'},'spec':{'type':'LoadBalancer','ports':[{'port':1}]}}", 201);
    assert_true(mp_bool(mp_path(doc, "spec.allocateLoadBalancerNodePorts"), false));
    doc =
        patch(c, SERVICES "/s/status",
              "{'status':{'loadBalancer':{'ingress':[{'ip':'192.0.2.1'},{'hostname':'h'}]}}}", 200);
    assert_text(mp_at(mp_path(doc, "status.loadBalancer.ingress"), 0), "ipMode", "VIP");
    assert_text(mp_at(mp_path(doc, "status.loadBalancer.ingress"), 1), "ipMode", "");
    doc = patch(
        c, SERVICES "/s",
        "{'spec':{'type':'ClusterIP','externalIPs':['192.0.2.2'],'externalTrafficPolicy':'Local'}}",
        200);
    assert_int_equal(mp_path(doc, "spec.allocateLoadBalancerNodePorts").type, MP_END);
    assert_text(doc, "spec.externalTrafficPolicy", "Local");
    doc = patch(c, SERVICES "/s", "{'spec':{'externalIPs':null}}", 200);
    assert_text(doc, "spec.externalTrafficPolicy", "");
    doc = patch(c, SERVICES "/s", "{'spec':{'type':'ExternalName','externalName':'a.b'}}", 200);
    assert_text(doc, "spec.internalTrafficPolicy", "");
}

static void parameters_of_an_ingress_class_may_be_in_a_namespace(void **state)
{
    struct local_cluster *c = *state;
    struct mp doc = post(c, CLASSES,
                         "{'metadata':{'name':'i'},'spec':{'controller':'a.io/"
                         "b','parameters':{'kind':'K','name':'n'}}}",
                         201);
    assert_text(doc, "spec.parameters.scope", "Cluster");
    assert_says(patch(c, CLASSES "/i", "{'spec':{'parameters':{'namespace':'x'}}}", 422),
                "spec.parameters.namespace: Forbidden");
    assert_says(patch(c, CLASSES "/i", "{'spec':{'parameters':{'scope':'Namespace'}}}", 422),
                "spec.parameters.namespace: Required");
    patch(c, CLASSES "/i", "{'spec':{'parameters':{'scope':'Namespace','namespace':'x'}}}", 200);
    doc = request(c, "GET", "/apis/networking.k8s.io/v1beta1/ingressclasses/i", NULL);
    assert_text(doc, "spec.parameters.namespace", "x");
}

/* Helm sends the new selector alone. */
static void a_strategic_patch_replaces_the_selector_of_a_budget(void **state)
{
    struct local_cluster *c = *state;
    post(c, BUDGETS, "{'metadata':{'name':'b'},'spec':{'selector':{'matchLabels':{'old':'1'}}}}",
         201);
    mem_auto char *change = quoted("{'spec':{'selector':{'matchLabels':{'new':'1'}}}}");
    struct mp doc = request_patch(c, "strategic-merge-patch", BUDGETS "/b", change);
    assert_text(doc, "spec.selector.matchLabels.new", "1");
    assert_int_equal(mp_path(doc, "spec.selector.matchLabels").count, 1);
}

static void a_priority_level_may_have_no_share(void **state)
{
    struct mp doc =
        post(*state, "/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations",
             "{'metadata':{'name':'l'},'spec':{'type':'Limited','limited':{'"
             "nominalConcurrencyShares':0,'limitResponse':{'type':'Reject'}}}}",
             201);
    assert_int_equal(mp_i64(mp_path(doc, "spec.limited.nominalConcurrencyShares"), -1), 0);
}

static void a_repeated_key_of_yaml_is_an_error_only_if_the_client_is_strict(void **state)
{
    static const char yaml[] =
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: y2}\ndata:\n  k: a\n  k: b\n";
    struct mp doc =
        request_apply(*state, CONFIGMAPS "/y2?fieldManager=m&fieldValidation=Strict", yaml);
    assert_says(answered(doc, 400), "line 6: key \"k\" already set in map");
    doc = request_apply(*state, CONFIGMAPS "/y2?fieldManager=m", yaml);
    assert_text(answered(doc, 201), "data.k", "b");
}

static struct mp property(struct mp types, const char *type, const char *field)
{
    return mp_get(mp_get(mp_get(types, type), "properties"), field);
}

static void openapi_says_how_lists_merge_and_what_is_required(void **state)
{
    struct mp types =
        mp_path(request(*state, "GET", "/openapi/v3/apis/apps/v1", NULL), "components.schemas");
    struct mp env = property(types, "io.k8s.api.core.v1.Container", "env");
    assert_text(env, "x-kubernetes-list-type", "map");
    assert_true(mp_list_has(mp_get(env, "x-kubernetes-list-map-keys"), STR("name")));
    assert_text(property(types, "io.k8s.api.core.v1.Container", "args"), "x-kubernetes-list-type",
                "atomic");
    assert_text(property(types, "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta", "finalizers"),
                "x-kubernetes-list-type", "set");
    struct mp required = mp_get(mp_get(types, "io.k8s.api.apps.v1.StatefulSetSpec"), "required");
    assert_true(mp_list_has(required, STR("selector")));
    assert_false(mp_list_has(required, STR("serviceName")));
}

/* Creates or changes the kind Lamp. `more`: further keywords of the schema's root. */
static struct mp define(struct local_cluster *c, const char *color, const char *more, int status)
{
    mem_auto char *text =
        mem_printf("{'apiVersion':'apiextensions.k8s.io/"
                   "v1','kind':'CustomResourceDefinition','metadata':{'name':'lamps.example.com'},'"
                   "spec':{'group':'example.com','scope':'Namespaced','names':{'plural':'lamps','"
                   "kind':'Lamp'},'versions':[{'name':'v1','served':true,'storage':true,'"
                   "selectableFields':[{'jsonPath':'.spec.color'},{'jsonPath':'.spec.tags.room'}],'"
                   "schema':{'openAPIV3Schema':{'type':'object','properties':{'other':{'type':'"
                   "string'},'spec':{'type':'object','properties':{'color':{'type':'string'%s},'"
                   "tags':{'type':'object','additionalProperties':{'type':'string'}}}}}%s}}}]}}",
                   color, more);
    mem_auto char *json = quoted(text);
    struct mp doc =
        answered(request_apply(c, CRDS "/lamps.example.com?fieldManager=m", json), status);
    if (status == 201)
        patch(c, CRDS "/lamps.example.com/status",
              "{'status':{'conditions':[{'type':'Established','status':'True'}]}}", 200);
    return doc;
}

static void custom_objects_are_selected_by_keys_of_maps_and_by_later_defaults(void **state)
{
    struct local_cluster *c = *state;
    define(c, "", "", 201);
    post(c, LAMPS, "{'metadata':{'name':'plain'},'spec':{}}", 201);
    post(c, LAMPS, "{'metadata':{'name':'red'},'spec':{'color':'red','tags':{'room':'hall'}}}",
         201);
    post(c, LAMPS, "{'metadata':{'name':'empty'}}", 201);
    assert_selects(c, LAMPS "?fieldSelector=spec.tags.room=hall", "red");
    define(c, ",'default':'white'", "", 200);
    assert_selects(c, LAMPS "?fieldSelector=spec.color=white", "plain");
    assert_selects(c, LAMPS "?fieldSelector=spec.color=", "empty");
}

static void a_default_must_keep_the_rules(void **state)
{
    assert_says(define(*state,
                       ",'default':'x','x-kubernetes-validations':[{'rule':'size(self) > 1'}]", "",
                       422),
                "openAPIV3Schema.properties[spec].properties[color].default: Invalid value: \"x\": "
                "failed rule: size(self) > 1");
    define(*state, ",'default':'xx','x-kubernetes-validations':[{'rule':'size(self) > 1'}]", "",
           201);
}

static void an_object_that_breaks_a_new_rule_can_lose_its_finalizers(void **state)
{
    struct local_cluster *c = *state;
    define(c, "", "", 201);
    post(c, LAMPS, "{'metadata':{'name':'fails','finalizers':['a.io/b']},'spec':{'color':'x'}}",
         201);
    post(c, LAMPS, "{'metadata':{'name':'no-key','finalizers':['a.io/b']},'spec':{}}", 201);
    define(c, "", ",'x-kubernetes-validations':[{'rule':'size(self.spec.color) > 1'}]", 200);
    patch(c, LAMPS "/fails", "{'metadata':{'finalizers':null}}", 200);
    patch(c, LAMPS "/no-key", "{'metadata':{'finalizers':null}}", 200);
    assert_says(patch(c, LAMPS "/fails", "{'other':'o'}", 422), "failed rule");
    assert_says(patch(c, LAMPS "/no-key", "{'other':'o'}", 422), "no such key: color");
}

/* Each of these texts would hold the thread for many seconds. */
static void a_pattern_that_is_slow_on_a_long_text_is_given_up(void **state)
{
    struct local_cluster *c = *state;
    buf_auto struct buf lamp = BUF_INIT;
    buf_puts(&lamp, "{'metadata':{'name':'long'},'spec':{'color':'");
    for (unsigned i = 0; i < 100000; i++) buf_puts(&lamp, "aaaaaaaaaa");
    buf_puts(&lamp, "'}}");
    define(c, ",'x-kubernetes-validations':[{'rule':'self.matches(\\'(a{1,30}){1,30}b\\')'}]", "",
           201);
    assert_says(post(c, LAMPS, lamp.data, 422), "evaluation takes too long");
    define(c, ",'pattern':'(a{1,30}){1,30}b'", "", 200);
    assert_says(post(c, LAMPS, lamp.data, 422), "needs more checks than are allowed");
    post(c, LAMPS, "{'metadata':{'name':'short'},'spec':{'color':'aab'}}", 201);
    define(c, ",'pattern':'^([a-z0-9+/]{4})*=*$'", "", 200);
    post(c, LAMPS, lamp.data, 201);
}

static void a_loop_that_reads_a_long_text_each_time_is_given_up(void **state)
{
    struct local_cluster *c = *state;
    mem_auto char *lamp =
        mem_printf("{'metadata':{'name':'long'},'spec':{'color':'%01000000d'}}", 0);
    define(c, ",'x-kubernetes-validations':[{'rule':'lists.range(50000).all(i, size(self) > 0)'}]",
           "", 201);
    assert_says(post(c, LAMPS, lamp, 422), "evaluation takes too long");
}

/* This master's copy may be stale, so only the leader or a linearizable read may settle an update. Here, such reads fail
 * while commands still succeed. */
static void an_update_that_stores_nothing_needs_a_linearizable_read(void **state)
{
    struct local_cluster *c = *state;
    const char *path = "/api/v1/namespaces/default/configmaps/a";
    post(c, "/api/v1/namespaces/default/configmaps", "{'metadata':{'name':'a'}}", 201);
    c->leaderless = true;
    patch(c, path, "{'data':{'k':'v'}}", 200);
    patch(c, path, "{'data':{'k':'v'}}", 504);
    patch(c, path, "{'data':{'/':'v'}}", 504);
    patch(c, path, "{'metadata':{'resourceVersion':'999'}}", 504);
    patch(c, "/api/v1/namespaces/default/configmaps/missing", "{}", 504);
    c->leaderless = false;
    patch(c, path, "{'data':{'k':'v'}}", 200);
    patch(c, path, "{'data':{'/':'v'}}", 422);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(services_pods_and_slices_have_their_field_selectors),
        TEST(load_balancers_get_their_defaults_and_lose_them_with_their_type),
        TEST(parameters_of_an_ingress_class_may_be_in_a_namespace),
        TEST(a_strategic_patch_replaces_the_selector_of_a_budget),
        TEST(a_priority_level_may_have_no_share),
        TEST(a_repeated_key_of_yaml_is_an_error_only_if_the_client_is_strict),
        TEST(openapi_says_how_lists_merge_and_what_is_required),
        TEST(custom_objects_are_selected_by_keys_of_maps_and_by_later_defaults),
        TEST(a_pattern_that_is_slow_on_a_long_text_is_given_up),
        TEST(a_loop_that_reads_a_long_text_each_time_is_given_up),
        TEST(an_update_that_stores_nothing_needs_a_linearizable_read),
        TEST(a_default_must_keep_the_rules),
        TEST(an_object_that_breaks_a_new_rule_can_lose_its_finalizers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
