/* The tokens of service accounts, and the CA's ConfigMap. */
#include "actors/account_tokens.h"

static size_t tokens(struct fixture *s)
{
    size_t n = 0;
    istr ns = istr_of("default");
    for (struct actor *a = world_first(s->world, kind_secret, ns); a; a = world_next(a, ns))
        n += token_is_secret(a->object);
    return n;
}

static void every_account_has_a_token_and_lists_it(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_serviceaccount, "{'metadata':{'name':'robot'}}");
    fixture_advance(s, 100);
    struct object *token = token_of(s, "robot");
    assert_non_null(token);
    assert_non_null(token_of(s, "default"));
    assert_int_equal(tokens(s), 2);
    mem_auto char *said = mem_printf("default/robot/%s", token->id->name);
    assert_true(mp_is(doc_path(token->body, "data.token"), said));
    fixture_advance(s, 3000);
    assert_int_equal(tokens(s), 2);
    fixture_close(s);
}

static void a_deleted_token_is_replaced(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    mem_auto char *first = mem_strdup(token_of(s, "default")->id->name);
    fixture_delete(s, kind_secret, first);
    fixture_advance(s, 100);
    assert_string_not_equal(token_of(s, "default")->id->name, first);
    assert_int_equal(
        doc_path(fixture_get(s, kind_serviceaccount, "default")->body, "secrets").count, 1);
    fixture_close(s);
}

static void a_replaced_account_gets_its_token_back(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    mem_auto char *first = mem_strdup(token_of(s, "default")->id->name);
    for (int i = 0; i < 3; i++) {
        fixture_edit(s, kind_serviceaccount, "default", "secrets", "[{'name':'other'}]");
        fixture_advance(s, 100);
        assert_string_equal(token_of(s, "default")->id->name, first);
    }
    assert_int_equal(tokens(s), 1);
    fixture_close(s);
}

static void assert_secrets_used(struct fixture *s, const char *amount)
{
    fixture_advance(s, 2000);
    assert_true(
        mp_is(status_path(fixture_get(s, kind_quota, "q")->status, "used.secrets"), amount));
}

static void a_quota_reports_generated_tokens_but_leaves_their_room_free(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_quota, "{'metadata':{'name':'q'},'spec':{'hard':{'secrets':'2'}}}");
    assert_secrets_used(s, "1");
    assert_int_equal(fixture_try_create(s, kind_secret, "{'metadata':{'name':'a'}}").http, 201);
    assert_secrets_used(s, "2");
    assert_int_equal(fixture_try_create(s, kind_secret, "{'metadata':{'name':'b'}}").http, 201);
    assert_secrets_used(s, "2");
    assert_int_equal(fixture_try_create(s, kind_secret, "{'metadata':{'name':'c'}}").http, 403);
    fixture_close(s);
}

static void a_token_is_deleted_with_its_account(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_serviceaccount, "{'metadata':{'name':'robot'}}");
    fixture_advance(s, 100);
    assert_int_equal(tokens(s), 2);
    fixture_delete(s, kind_serviceaccount, "robot");
    fixture_advance(s, 100);
    assert_int_equal(tokens(s), 1);
    /* The default account comes back, as another one, with another token. */
    struct uid before = fixture_get(s, kind_serviceaccount, "default")->id->uid;
    fixture_delete(s, kind_serviceaccount, "default");
    fixture_advance(s, 200);
    assert_false(uid_equal(&before, &fixture_get(s, kind_serviceaccount, "default")->id->uid));
    assert_non_null(token_of(s, "default"));
    assert_int_equal(tokens(s), 1);
    fixture_close(s);
}

static void a_token_secret_of_a_user_is_filled_in(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_secret,
                   "{'metadata':{'name':'mine','annotations':{'kubernetes.io/service-account.name':"
                   "'default'}},'type':'kubernetes.io/service-account-token'}");
    fixture_create(
        s, kind_secret,
        "{'metadata':{'name':'nobodys','annotations':{'kubernetes.io/service-account.name':"
        "'nobody'}},'type':'kubernetes.io/service-account-token'}");
    fixture_advance(s, 200);
    struct object *mine = fixture_get(s, kind_secret, "mine");
    assert_true(mp_is(doc_path(mine->body, "data.token"), "default/default/mine"));
    assert_true(token_is_of(mine, fixture_get(s, kind_serviceaccount, "default")));
    assert_null(fixture_get(s, kind_secret, "nobodys"));
    fixture_close(s);
}

static void every_namespace_has_the_ca(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_namespace, "{'metadata':{'name':'new'}}");
    fixture_advance(s, 100);
    for (struct actor *a = world_first(s->world, kind_namespace, NULL); a;
         a = world_next(a, NULL)) {
        struct object *o =
            world_get(s->world, kind_configmap, istr_get(actor_name(a)), STR("kube-root-ca.crt"));
        assert_non_null(o);
        assert_true(mp_is(mp_get(doc_path(o->body, "data"), "ca.crt"), "the CA"));
    }
    fixture_edit(s, kind_configmap, "kube-root-ca.crt", "data", "{'other':'1'}");
    fixture_advance(s, 100);
    struct object *o = fixture_get(s, kind_configmap, "kube-root-ca.crt");
    assert_true(mp_is(mp_get(doc_path(o->body, "data"), "ca.crt"), "the CA"));
    fixture_delete(s, kind_configmap, "kube-root-ca.crt");
    fixture_advance(s, 100);
    assert_non_null(fixture_get(s, kind_configmap, "kube-root-ca.crt"));
    fixture_close(s);
}

static void a_namespace_with_tokens_can_be_deleted(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    fixture_create(s, kind_namespace, "{'metadata':{'name':'new'}}");
    fixture_advance(s, 100);
    fixture_delete(s, kind_namespace, "new");
    fixture_advance(s, 5100); /* it is Terminating for 5 s from the next turn on */
    assert_null(world_get(s->world, kind_namespace, NULL, STR("new")));
    fixture_close(s);
}

/* The next leader does what the one before did not finish, and nothing twice. */
static void a_new_leader_continues(void **state)
{
    (void)state;
    struct fixture *s = open_fixture();
    s->slow = true;
    struct command *c =
        fixture_command(COMMAND_CREATE, kind_serviceaccount, "{'metadata':{'name':'robot'}}");
    system_send(s->system, c);
    fixture_turn(s);
    fixture_commit(s);
    fixture_turn(s); /* the token is proposed, and lost */
    assert_true(s->flying);
    s->flying = false;
    system_lead(s->system, false);
    system_proposed(s->system, E_NOTLEADER);
    s->slow = false;
    fixture_advance(s, 500);
    assert_null(token_of(s, "robot"));
    system_lead(s->system, true);
    fixture_advance(s, 2000);
    assert_non_null(token_of(s, "robot"));
    assert_int_equal(tokens(s), 2);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_account_has_a_token_and_lists_it),
        cmocka_unit_test(a_deleted_token_is_replaced),
        cmocka_unit_test(a_replaced_account_gets_its_token_back),
        cmocka_unit_test(a_quota_reports_generated_tokens_but_leaves_their_room_free),
        cmocka_unit_test(a_token_is_deleted_with_its_account),
        cmocka_unit_test(a_token_secret_of_a_user_is_filled_in),
        cmocka_unit_test(every_namespace_has_the_ca),
        cmocka_unit_test(a_namespace_with_tokens_can_be_deleted),
        cmocka_unit_test(a_new_leader_continues),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
