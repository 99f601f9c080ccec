/* What is still written when the masters' disk is nearly full. */
#include "actors/fixture.h"

static struct command *by_client(struct command *c)
{
    c->request.bytes[0] = 1;
    return c;
}

static struct command *create(const struct kind *kind, const char *name)
{
    struct command *c = fixture_command_on(COMMAND_CREATE, kind, name);
    c->body = fixture_doc("{'metadata':{}}");
    return c;
}

static struct command *label(const char *name)
{
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_configmap, name);
    c->body = fixture_doc("{'metadata':{'labels':{'a':'b'}}}");
    return c;
}

static void the_last_room_is_for_controllers_and_deletions(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_configmap, "{'metadata':{'name':'a'}}");
    fixture_create(s, kind_configmap, "{'metadata':{'name':'held','finalizers':['x/y']}}");
    system_set_space(s->system, SYSTEM_SPACE_LOW);
    assert_int_equal(fixture_send(s, by_client(create(kind_configmap, "b"))).http, 507);
    assert_int_equal(fixture_send(s, by_client(label("a"))).http, 507);
    assert_int_equal(fixture_send(s, create(kind_configmap, "b")).http, 201);
    assert_int_equal(fixture_send(s, label("a")).http, 200);
    assert_int_equal(fixture_send(s, create(kind_event, "news")).http, 507);
    system_set_space(s->system, SYSTEM_SPACE_SCARCE);
    assert_int_equal(fixture_send(s, create(kind_configmap, "c")).http, 507);
    /* An object goes when its finalizer is removed, which is an update. */
    assert_int_equal(fixture_send(s, by_client(label("held"))).http, 507);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_configmap, "held");
    assert_int_equal(fixture_send(s, by_client(c)).http, 200);
    assert_non_null(fixture_get(s, kind_configmap, "held"));
    c = label("held");
    c->request.bytes[0] = 2;
    assert_int_equal(fixture_send(s, c).http, 200);
    assert_null(fixture_get(s, kind_configmap, "held"));
    fixture_close(s);
}

static struct command *renew(unsigned request, unsigned holder_bytes)
{
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_lease, "held");
    mem_auto char *text =
        mem_printf("{'metadata':{},'spec':{'holderIdentity':'%0*u'}}", holder_bytes, request);
    c->body = fixture_doc(text);
    c->request.bytes[0] = (unsigned char)request;
    return c;
}

static void leases_are_renewed_and_machines_join_in_the_reserve(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_lease, "{'metadata':{'name':'held'}}");
    system_set_space(s->system, SYSTEM_SPACE_LOW);
    assert_int_equal(fixture_send(s, renew(2, 10)).http, 200);
    assert_int_equal(fixture_send(s, renew(3, 5000)).http, 507);
    assert_int_equal(fixture_send(s, by_client(create(kind_lease, "new"))).http, 507);
    assert_int_equal(fixture_send(s, by_client(create(kind_secret, "join-token-a"))).http, 507);
    struct command *token = by_client(create(kind_secret, "join-token-a"));
    token->ns = istr_of("kube-system");
    assert_int_equal(fixture_send(s, token).http, 201);
    system_set_space(s->system, SYSTEM_SPACE_SCARCE);
    assert_int_equal(fixture_send(s, renew(4, 10)).http, 507);
    fixture_close(s);
}

/* An earlier leader has written it, and the client's master asks this one for the outcome. */
static void what_was_carried_out_is_not_refused_when_it_is_asked_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    assert_int_equal(fixture_send(s, by_client(create(kind_configmap, "a"))).http, 201);
    system_set_space(s->system, SYSTEM_SPACE_SCARCE);
    assert_int_equal(fixture_send(s, by_client(create(kind_configmap, "a"))).http, 201);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_room_is_for_controllers_and_deletions),
        cmocka_unit_test(leases_are_renewed_and_machines_join_in_the_reserve),
        cmocka_unit_test(what_was_carried_out_is_not_refused_when_it_is_asked_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
