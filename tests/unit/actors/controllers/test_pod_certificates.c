/* The cluster's own trust bundle, and the admission and cleanup of PodCertificateRequests. */
#include "actors/account_tokens.h"

#include "proto/object/object_fields.h"

static const char *authorities = "first";

static struct str current_authorities(const struct token_issuer *m)
{
    (void)m;
    return str_of(authorities);
}

static const struct object *only_bundle(struct fixture *s)
{
    assert_int_equal(world_count(s->world, kind_trustbundle), 1);
    return world_first(s->world, kind_trustbundle, NULL)->object;
}

static void the_serving_bundle_follows_the_authorities_without_a_gap(void **state)
{
    (void)state;
    static const struct token_issuer issuer = {fake_mint, current_authorities, NULL, NULL};
    struct fixture *s = fixture_open_with(NULL, &issuer);
    fixture_advance(s, 200);
    mem_auto char *name = mem_strdup(only_bundle(s)->id->name);
    fixture_edit(s, kind_trustbundle, name, "spec.trustBundle", "'forged'");
    fixture_advance(s, 100);
    assert_true(mp_is(doc_path(only_bundle(s)->body, "spec.trustBundle"), "first"));
    authorities = "second";
    controllers_resync(s->controllers);
    for (unsigned ms = 0; ms < 200; ms += 10) {
        fixture_advance(s, 10);
        assert_true(world_count(s->world, kind_trustbundle) > 0);
    }
    assert_true(mp_is(doc_path(only_bundle(s)->body, "spec.trustBundle"), "second"));
    assert_string_not_equal(only_bundle(s)->id->name, name);
    fixture_close(s);
}

/* Sends a request of the node n1 for its pod, with one field of the spec replaced. */
static struct outcome request(struct fixture *s, const char *pod, const char *field,
                              const char *value)
{
    char uids[3][UID_TEXT];
    uid_text(&fixture_get(s, kind_pod, pod)->id->uid, uids[0]);
    uid_text(&fixture_get(s, kind_serviceaccount, "default")->id->uid, uids[1]);
    uid_text(&fixture_get(s, kind_node, "n1")->id->uid, uids[2]);
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'r'},'spec':{'signerName':'a.com/b','podName':'%s','podUID':'%s',"
        "'serviceAccountName':'default','serviceAccountUID':'%s','nodeName':'n1','nodeUID':'%s'}}",
        pod, uids[0], uids[1], uids[2]);
    struct command *c = fixture_command(COMMAND_CREATE, kind_podcertificate, text);
    doc_auto struct doc *given = c->body;
    c->body = edit_field(given, FIELD_TEXT(field, value));
    c->who = istr_of("system:node:n1");
    return fixture_send(s, c);
}

#define POD(name, node)                                                                            \
    "{'metadata':{'name':'" name "'},'spec':{'nodeName':'" node "','containers':[{"                \
    "'name':'c'}],'volumes':[{'name':'v','projected':{'sources':[{'podCertificate':{'signerName':" \
    "'a.com/b'}}]}}],'serviceAccountName':'default'}}"

static void a_node_asks_only_in_the_name_of_its_pods(void **state)
{
    (void)state;
    static const char *const lies[][2] = {{"spec.nodeName", "n2"},
                                          {"spec.nodeUID", "other"},
                                          {"spec.podName", "missing"},
                                          {"spec.podUID", "other"},
                                          {"spec.signerName", "a.com/c"},
                                          {"spec.serviceAccountName", "admin"},
                                          {"spec.serviceAccountUID", "other"}};
    struct fixture *s = open_fixture();
    fixture_create_node(s, "n1");
    fixture_create_node(s, "n2");
    fixture_create(s, kind_serviceaccount, "{'metadata':{'name':'admin'}}");
    fixture_create(s, kind_pod, POD("own", "n1"));
    fixture_create(s, kind_pod, POD("foreign", "n2"));
    for (size_t i = 0; i < COUNT_OF(lies); i++)
        assert_int_equal(request(s, "own", lies[i][0], lies[i][1]).http, 403);
    assert_int_equal(request(s, "foreign", "spec.nodeName", "n1").http, 403);
    assert_int_equal(request(s, "own", "spec.nodeName", "n1").http, 201);
    fixture_advance(s, 890 * 1000);
    assert_true(fixture_has(s, kind_podcertificate, "r"));
    fixture_advance(s, 20 * 1000);
    assert_false(fixture_has(s, kind_podcertificate, "r"));
    fixture_close(s);
}

static void the_api_of_1_37_waits_for_all_masters(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"clustertrustbundles.certificates.k8s.io", "{}"},
        {"podcertificaterequests.certificates.k8s.io", "{}"},
        {"devicetaintrules.resource.k8s.io", "{}"},
        {"storageversionmigrations.storagemigration.k8s.io", "{}"},
        {"horizontalpodautoscalers.autoscaling", "{'minReplicas':0}"},
        {"csidrivers.storage.k8s.io", "{'preventPodSchedulingIfMissing':true}"},
        {"pods", "{'containers':[{'name':'c'}],'volumes':[{'name':'v','projected':{'sources':[{"
                 "'clusterTrustBundle':{'name':'a'}}]}}]}"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct fixture *s = fixture_open(NULL);
        const struct kind *kind = kind_by_key(str_of(rows[i][0]));
        mem_auto char *text = mem_printf("{'metadata':{'name':'x'},'spec':%s}", rows[i][1]);
        s->world->format = feature_level(FEATURE_API_1_37) - 1;
        system_set_supported_level(s->system, s->world->format);
        struct outcome refused = fixture_try_create(s, kind, text);
        if (refused.http != 403) fail_msg("%s: %d", rows[i][0], refused.http);
        assert_non_null(strstr(refused.message, "upgrade all masters first"));
        system_set_supported_level(s->system, LEVEL_NEWEST);
        fixture_create(s, kind, text);
        fixture_close(s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_serving_bundle_follows_the_authorities_without_a_gap),
        cmocka_unit_test(a_node_asks_only_in_the_name_of_its_pods),
        cmocka_unit_test(the_api_of_1_37_waits_for_all_masters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
