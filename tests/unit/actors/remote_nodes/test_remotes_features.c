/* Pods with fields that older agents or masters would ignore. */
#include "actors/remote_nodes/remotes_fixture.h"

#include "proto/node/node_features.h"

#define ENV_FILE "'env':[{'name':'A','valueFrom':{'fileKeyRef':{'key':'A'}}}]"

static void an_older_agent_never_gets_such_a_pod(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    makes_pod(&p, "before", "n1", "," ENV_FILE);
    struct remote_report hello = report(NODE_MESSAGE_HELLO, 1, "n1");
    hello.body = fixture_doc("{'metadata':{},'spec':{}}");
    hello.status = fixture_doc("{'nodeInfo':{'kubeletVersion':'v1.36.0+logship.0.2.0'}}");
    says(&p, hello);
    makes_pod(&p, "after", "n1", "," ENV_FILE);
    makes_pod(&p, "plain", "n1", "");
    fixture_advance(p.s, 50);
    expect(&p.e, 1, 1, NODE_MESSAGE_SYNCED);
    expect(&p.e, 1, 2, NODE_MESSAGE_POD);
    assert_string_equal(heard(&p.e, 1, 2)->pod->id->name, "plain");
    assert_null(heard(&p.e, 1, 3));
    for (unsigned i = 0; i < 2; i++) {
        const struct object *pod = fixture_get(p.s, kind_pod, i ? "after" : "before");
        assert_true(mp_is(status_path(pod->status, "phase"), "Failed"));
        assert_true(mp_is(status_path(pod->status, "reason"), POD_FEATURE_UNSUPPORTED));
    }
    assert_int_equal(fixture_edit(p.s, kind_pod, "plain", "spec.ephemeralContainers",
                                  "[{'name':'d'," ENV_FILE "}]")
                         .http,
                     403);
    remotes_fixture_close(&p);
}

static void such_a_pod_is_refused_until_all_masters_are_upgraded(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    uint64_t level = feature_level(FEATURE_NODE_FEATURES);
    s->world->format = level - 1;
    for (uint64_t supported = level - 1; supported <= level; supported++) {
        system_set_supported_level(s->system, supported);
        struct command *c = fixture_command_on(COMMAND_CREATE, kind_pod, "p");
        c->body = fixture_doc("{'metadata':{},'spec':{'containers':[{'name':'c'," ENV_FILE "}]}}");
        assert_int_equal(fixture_send(s, c).http, supported < level ? 403 : 201);
    }
    doc_auto struct doc *claims = fixture_doc("{'resourceClaims':[{'name':'a'}]}");
    assert_int_equal(node_features_above_level(node_features_needed(doc_root(claims)), level - 1),
                     NODE_RESOURCE_CLAIMS);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_older_agent_never_gets_such_a_pod),
        cmocka_unit_test(such_a_pod_is_refused_until_all_masters_are_upgraded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
