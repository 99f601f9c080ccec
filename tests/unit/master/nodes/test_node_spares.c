/* Spare connections at the gateway for nodes: a hello on one is checked as strictly as on a new connection. */
#include "master/nodes/gateway_fixture.h"

#include "base/clock.h"

#include <sys/resource.h>

static struct node_link *only_link(struct door *d)
{
    return container_of(d->gateway->links.next, struct node_link, all);
}

static void lead(struct door *d, bool leads)
{
    UNTIL(d, !d->gateway->batches);
    system_lead(d->s->system, leads);
    if (leads) fixture_advance(d->s, 50);
    UNTIL(d, d->gateway->leads == leads);
}

static void offer_spare(struct door *d, const char *token)
{
    struct node_message m = hello(token);
    m.type = NODE_MESSAGE_SPARE;
    node_hello(d, &m);
}

static void keep_spare(struct door *d)
{
    lead(d, false);
    offer_spare(d, "first");
    UNTIL(d, d->gateway->by_id.count && only_link(d)->spare == SPARE_KEPT);
}

static void call_spare(struct door *d)
{
    lead(d, true);
    UNTIL(d, d->calls == 1);
}

static void send_hello(struct door *d)
{
    struct node_message m = hello("first");
    m.wants_api = 1;
    node_send(d, &m);
}

static void assert_closed(struct door *d, const char *refusal)
{
    UNTIL(d, d->closed);
    assert_string_equal(d->refused, refusal);
    assert_int_equal(d->welcomed, 0);
}

static void pass_hello_timeout(struct door *d)
{
    uint64_t long_ago_ms = only_link(d)->heard_ms -= 11000;
    UNTIL(d, !d->gateway->by_id.count || only_link(d)->heard_ms != long_ago_ms);
}

static void a_spare_stays_until_it_is_called_and_gets_its_token_with_a_heartbeat(void **state)
{
    struct door *d = *state;
    fixture_create(d->s, kind_node, "{'metadata':{'name':'n1'}}");
    keep_spare(d);
    pass_hello_timeout(d);
    assert_int_equal(d->closed + d->calls, 0);
    call_spare(d);
    send_hello(d);
    UNTIL(d, d->synced);
    assert_int_equal(d->grants, 0);
    node_send(d, &(struct node_message){.type = NODE_MESSAGE_HEARTBEAT});
    UNTIL(d, d->grants == 1);
}

static void a_called_spare_stays_while_the_master_leads(void **state)
{
    struct door *d = *state;
    keep_spare(d);
    call_spare(d);
    pass_hello_timeout(d);
    assert_int_equal(d->gateway->by_id.count, 1);
    lead(d, false);
    pass_hello_timeout(d);
    assert_closed(d, "");
    assert_int_equal(d->calls, 1);
}

static void a_hello_that_creates_the_node_gets_its_token_at_once(void **state)
{
    struct door *d = *state;
    keep_spare(d);
    call_spare(d);
    send_hello(d);
    UNTIL(d, d->synced);
    assert_int_equal(d->grants, 1);
}

static void a_stranger_gets_no_spare(void **state)
{
    lead(*state, false);
    offer_spare(*state, "guessed");
    assert_closed(*state, "the join token is wrong");
}

static void the_leader_keeps_no_spare(void **state)
{
    lead(*state, true);
    offer_spare(*state, "first");
    assert_closed(*state, "");
}

static void a_master_that_is_short_of_descriptors_keeps_no_spare(void **state)
{
    struct rlimit before;
    int next = dup(STDERR_FILENO);
    close(next);
    getrlimit(RLIMIT_NOFILE, &before);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){2 * (rlim_t)next + 2, before.rlim_max});
    lead(*state, false);
    offer_spare(*state, "first");
    assert_closed(*state, "");
    setrlimit(RLIMIT_NOFILE, &before);
}

static void a_spare_does_not_outlast_its_token(void **state)
{
    keep_spare(*state);
    door_write_tokens(*state, "only-this-one\n");
    call_spare(*state);
    send_hello(*state);
    assert_closed(*state, "the join token is wrong");
}

static void a_spare_does_not_outlast_its_authority(void **state)
{
    struct door *d = *state;
    mem_auto char *ca = mem_printf("%s/ca.crt", d->dir), *key = mem_printf("%s/next.key", d->dir);
    mem_auto char *next = mem_printf("%s/next.crt", d->dir);
    keep_spare(d);
    call_spare(d);
    assert_int_equal(pki_make_ca(next, key, "next", NULL), 0);
    assert_int_equal(rename(next, ca), 0);
    assert_int_equal(tls_config_refresh(d->master_tls, NULL), 1);
    send_hello(d);
    assert_closed(d, "");
}

static void a_spare_does_not_outlast_a_certificate(void **state)
{
    enum { TWO_DAYS_S = 48 * 3600 };
    struct door *d = *state;
    struct tls_config *anonymous = d->node_tls;
    d->node_tls = d->master_tls;
    keep_spare(d);
    d->node_tls = anonymous;
    const struct link *ends[] = {d->link, only_link(d)->link};
    for (size_t i = 0; i < 2; i++) {
        assert_true(link_is_current(ends[i], d->master_tls, clock_wall_s()));
        assert_false(link_is_current(ends[i], d->master_tls, clock_wall_s() + TWO_DAYS_S));
    }
}

int main(void)
{
    trace_level = TRACE_ERROR;
#define STORY(name) cmocka_unit_test_setup_teardown(name, door_open, door_close)
    const struct CMUnitTest tests[] = {
        STORY(a_spare_stays_until_it_is_called_and_gets_its_token_with_a_heartbeat),
        STORY(a_called_spare_stays_while_the_master_leads),
        STORY(a_hello_that_creates_the_node_gets_its_token_at_once),
        STORY(a_stranger_gets_no_spare),
        STORY(the_leader_keeps_no_spare),
        STORY(a_master_that_is_short_of_descriptors_keeps_no_spare),
        STORY(a_spare_does_not_outlast_its_token),
        STORY(a_spare_does_not_outlast_its_authority),
        STORY(a_spare_does_not_outlast_a_certificate),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    jwt_key_free(account_key);
    return failed;
}
