/* What pods get from their service account. */
#include "actors/account_tokens.h"

static struct mp pod_spec(struct fixture *s, const char *name)
{
    struct object *o = fixture_get(s, kind_pod, name);
    assert_non_null(o);
    return doc_path(o->body, "spec");
}

#define POD(name, spec)                                                                            \
    "{'metadata':{'name':'" name "'},'spec':{'containers':[{'name':'c'},{'name':'d'}]" spec "}}"

static void assert_mounted(struct mp spec, struct str volume)
{
    for (uint32_t i = 0; i < 2; i++) {
        struct mp mount = mp_at(mp_get(mp_at(mp_get(spec, "containers"), i), "volumeMounts"), 0);
        assert_true(str_eq(mp_str(mp_get(mount, "name")), volume));
        assert_true(mp_is(mp_get(mount, "mountPath"), TOKEN_MOUNT));
        assert_true(mp_bool(mp_get(mount, "readOnly"), false));
    }
}

static void a_pod_gets_a_token_that_expires(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_pod, POD("p", ""));
    struct mp spec = pod_spec(s, "p"), volume = mp_at(mp_get(spec, "volumes"), 0);
    struct str name = mp_str(mp_get(volume, "name"));
    assert_true(str_starts(name, "kube-api-access-"));
    assert_int_equal(name.n, strlen("kube-api-access-xxxxx"));
    assert_mounted(spec, name);
    struct mp sources = mp_path(volume, "projected.sources");
    assert_int_equal(sources.count, 3);
    assert_int_equal(mp_i64(mp_path(mp_at(sources, 0), "serviceAccountToken.expirationSeconds"), 0),
                     3607);
    assert_true(mp_is(mp_path(mp_at(sources, 1), "configMap.name"), "kube-root-ca.crt"));
    assert_non_null(fixture_get(s, kind_configmap, "kube-root-ca.crt"));
    assert_int_equal(mp_i64(mp_path(volume, "projected.defaultMode"), 0), 0644);
    fixture_close(s);
}

/* Somebody saves a pod and creates it again. */
static void a_copy_of_a_pod_keeps_its_volume(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_pod, POD("p", ",'volumes':[{'name':'kube-api-access-old'}]"));
    struct mp spec = pod_spec(s, "p");
    assert_int_equal(mp_get(spec, "volumes").count, 1);
    assert_mounted(spec, STR("kube-api-access-old"));
    fixture_close(s);
}

static void create_node(struct fixture *s, const char *runtime)
{
    mem_auto char *status = mem_printf("{'metadata':{'name':'n'},'status':{'nodeInfo':{"
                                       "'containerRuntimeVersion':'%s'},'conditions':[{'type':"
                                       "'Ready','status':'True'}]}}",
                                       runtime);
    fixture_create(s, kind_node, status);
}

/* Such a node would leave the token out without a word. */
static void pods_get_the_secret_while_an_old_agent_is_ready(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    create_node(s, "runc://1.1.5");
    fixture_create(s, kind_pod, POD("p", ""));
    const char *secret = token_of(s, "default")->id->name;
    struct mp spec = pod_spec(s, "p"), volume = mp_at(mp_get(spec, "volumes"), 0);
    assert_true(mp_is(mp_get(volume, "name"), secret));
    assert_true(mp_is(mp_path(volume, "secret.secretName"), secret));
    assert_int_equal(mp_i64(mp_path(volume, "secret.defaultMode"), 0), 0644);
    assert_mounted(spec, str_of(secret));

    fixture_create(s, kind_serviceaccount, "{'metadata':{'name':'robot'}}");
    struct outcome o = fixture_try_create(s, kind_pod, POD("q", ",'serviceAccountName':'robot'"));
    assert_int_equal(o.http, 500);
    assert_string_equal(o.reason, "ServerTimeout");
    assert_string_equal(o.message, "No API token found for service account \"robot\", retry after "
                                   "the token is automatically created and added to the service "
                                   "account");

    fixture_delete(s, kind_node, "n");
    create_node(s, "containerd://1.6.20");
    fixture_create(s, kind_pod, POD("q", ""));
    volume = mp_at(mp_get(pod_spec(s, "q"), "volumes"), 0);
    assert_int_equal(mp_get(volume, "projected").type, MP_MAP);
    fixture_close(s);
}

static bool mounts_token(struct fixture *s, const char *pod, const char *account,
                         const char *automount)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'serviceAccountName':'%s',"
                                     "%s'containers':[{'name':'c'}]}}",
                                     pod, account, automount);
    fixture_create(s, kind_pod, text);
    return mp_get(pod_spec(s, pod), "volumes").count == 1;
}

static void the_pod_overrides_automount_of_its_account(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    static const struct {
        const char *account, *pod;
        bool mounts;
    } cases[] = {
        {"", "", true},
        {"", "'automountServiceAccountToken':true,", true},
        {"", "'automountServiceAccountToken':false,", false},
        {",'automountServiceAccountToken':true", "", true},
        {",'automountServiceAccountToken':true", "'automountServiceAccountToken':false,", false},
        {",'automountServiceAccountToken':false", "", false},
        {",'automountServiceAccountToken':false", "'automountServiceAccountToken':true,", true},
    };
    for (unsigned i = 0; i < sizeof cases / sizeof *cases; i++) {
        char name[8];
        snprintf(name, sizeof name, "a%u", i);
        mem_auto char *text = mem_printf("{'metadata':{'name':'%s'}%s}", name, cases[i].account);
        fixture_create(s, kind_serviceaccount, text);
        fixture_advance(s, 100);
        assert_int_equal(mounts_token(s, name, name, cases[i].pod), cases[i].mounts);
    }
    fixture_close(s);
}

static void a_pods_own_mount_is_kept(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(
        s, kind_pod,
        "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c','volumeMounts':[{'name':"
        "'own','mountPath':'" TOKEN_MOUNT "'}]}],'volumes':[{'name':'own'}]}}");
    assert_int_equal(mp_get(pod_spec(s, "p"), "volumes").count, 1);
    fixture_close(s);
}

static void a_mirror_pod_has_no_account(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
#define MIRROR(name, spec)                                                                         \
    "{'metadata':{'name':'" name "','annotations':{'kubernetes.io/config.mirror':'x'}},'spec':{"   \
    "'nodeName':'n','containers':[{'name':'c'}]" spec "}}"
    fixture_create(s, kind_pod, MIRROR("a", ""));
    assert_int_equal(doc_path(fixture_get(s, kind_pod, "a")->body, "spec.serviceAccountName").type,
                     MP_END);
    struct outcome o =
        fixture_try_create(s, kind_pod, MIRROR("b", ",'serviceAccountName':'default'"));
    assert_string_equal(o.message,
                        "pods \"b\" is forbidden: a mirror pod may not reference service accounts");
    o = fixture_try_create(s, kind_pod,
                           MIRROR("b", ",'volumes':[{'name':'v','secret':{'secretName':'s'}}]"));
    assert_string_equal(o.message,
                        "pods \"b\" is forbidden: a mirror pod may not reference secrets");
    o = fixture_try_create(s, kind_pod,
                           MIRROR("b", ",'resourceClaims':[{'name':'a','resourceClaimName':'c'}]"));
    assert_string_equal(o.message,
                        "pods \"b\" is forbidden: a mirror pod may not reference resource claims");
    fixture_close(s);
}

static void a_pod_without_account_is_refused(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    struct outcome o = fixture_try_create(s, kind_pod, POD("p", ",'serviceAccountName':'none'"));
    assert_int_equal(o.http, 403);
    assert_string_equal(o.message,
                        "pods \"p\" is forbidden: error looking up service account default/none: "
                        "serviceaccount \"none\" not found");
    fixture_create(s, kind_serviceaccount, "{'metadata':{'name':'robot'}}");
    fixture_create(s, kind_pod, POD("p", ",'serviceAccountName':'robot'"));
    fixture_close(s);
}

static void pull_secrets_default_to_those_of_the_account(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_serviceaccount,
                   "{'metadata':{'name':'robot'},'imagePullSecrets':[{'name':'theirs'}]}");
    fixture_advance(s, 100);
    fixture_create(s, kind_pod, POD("p", ",'serviceAccountName':'robot'"));
    fixture_create(s, kind_pod,
                   POD("q", ",'serviceAccountName':'robot','imagePullSecrets':[{'name':'own'}]"));
    assert_true(
        mp_is(mp_get(mp_at(mp_get(pod_spec(s, "p"), "imagePullSecrets"), 0), "name"), "theirs"));
    assert_true(
        mp_is(mp_get(mp_at(mp_get(pod_spec(s, "q"), "imagePullSecrets"), 0), "name"), "own"));
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pod_gets_a_token_that_expires),
        cmocka_unit_test(a_copy_of_a_pod_keeps_its_volume),
        cmocka_unit_test(pods_get_the_secret_while_an_old_agent_is_ready),
        cmocka_unit_test(the_pod_overrides_automount_of_its_account),
        cmocka_unit_test(a_pods_own_mount_is_kept),
        cmocka_unit_test(a_mirror_pod_has_no_account),
        cmocka_unit_test(a_pod_without_account_is_refused),
        cmocka_unit_test(pull_secrets_default_to_those_of_the_account),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
