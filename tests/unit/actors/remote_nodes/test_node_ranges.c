/* Pod ranges of nodes: given to those that ask, kept, never the same for two nodes. */
#include "actors/remote_nodes/remotes_fixture.h"
#include "proto/scalar/address.h"

static struct remote_report asks(uint64_t link, const char *node, const char *range)
{
    struct remote_report hello = report(NODE_MESSAGE_HELLO, link, node);
    mem_auto char *spec =
        range ? mem_printf("{'spec':{'podCIDR':'%s','podCIDRs':['%s']}}", range, range)
              : mem_strdup("{'spec':{}}");
    hello.body = fixture_doc(spec);
    hello.status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}]}");
    hello.wants_ranges = true;
    return hello;
}

static void assert_range(struct mp ranges, const char *text)
{
    assert_int_equal(ranges.count, 1);
    if (!mp_is(mp_at(ranges, 0), text))
        fail_msg("%.*s instead of %s", (int)mp_at(ranges, 0).s.n, mp_at(ranges, 0).s.p, text);
}

static struct mp ranges_of(struct remotes_fixture *p, const char *node)
{
    struct object *o = fixture_get(p->s, kind_node, node);
    assert_non_null(o);
    struct mp ranges = doc_path(o->body, "spec.podCIDRs");
    if (ranges.count) assert_true(mp_same(doc_path(o->body, "spec.podCIDR"), mp_at(ranges, 0)));
    return ranges;
}

static void a_node_that_asks_is_welcomed_with_its_range(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    p.leader = "m1:7000";
    says(&p, asks(1, "n1", NULL));
    expect(&p.e, 1, 0, NODE_MESSAGE_REDIRECT);
    assert_true(heard(&p.e, 1, 0)->closes);
    assert_string_equal(heard(&p.e, 1, 0)->address, "m1:7000");
    says(&p, asks(2, "n1", NULL));
    expect(&p.e, 2, 0, NODE_MESSAGE_WELCOME);
    assert_range(doc_path(heard(&p.e, 2, 0)->node, "spec.podCIDRs"), "10.244.0.0/24");
    remotes_fixture_close(&p);
}

static void nodes_that_ask_at_once_get_different_ranges(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    struct remote_report all[3] = {asks(1, "n1", NULL), asks(2, "n2", NULL), asks(3, "n3", NULL)};
    remotes_report(p.r, &p.e.edge, all, 3);
    fixture_advance(p.s, 50);
    assert_range(ranges_of(&p, "n1"), "10.244.0.0/24");
    assert_range(ranges_of(&p, "n2"), "10.244.1.0/24");
    assert_range(ranges_of(&p, "n3"), "10.244.2.0/24");
    remotes_fixture_close(&p);
}

static void a_node_that_does_not_ask_gets_none(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    joins(&p, 1, "n1");
    expect(&p.e, 1, 0, NODE_MESSAGE_WELCOME);
    assert_int_equal(ranges_of(&p, "n1").count, 0);
    says(&p, asks(2, "n1", "10.244.120.0/24")); /* a newer agent takes over */
    expect(&p.e, 2, 0, NODE_MESSAGE_REDIRECT);
    assert_range(ranges_of(&p, "n1"), "10.244.120.0/24");
    assert_true(mp_is(mp_get(object_labels(fixture_get(p.s, kind_node, "n1")), "kubernetes.io/os"),
                      "linux"));
    remotes_fixture_close(&p);
}

static void a_range_that_overlaps_is_refused_with_the_reason(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    says(&p, asks(1, "n1", "10.244.120.0/24"));
    says(&p, asks(2, "n2", "10.244.120.128/25"));
    expect(&p.e, 2, 0, NODE_MESSAGE_REFUSE);
    assert_non_null(strstr(heard(&p.e, 2, 0)->text, "overlaps with the pod range of node n1"));
    assert_null(fixture_get(p.s, kind_node, "n2"));
    says(&p, asks(3, "n2", "10.100.1.0/24"));
    assert_non_null(strstr(heard(&p.e, 3, 0)->text, "10.96.0.0/12"));
    remotes_fixture_close(&p);
}

static void a_range_with_the_tunnel_address_of_another_is_refused(void **state)
{
    (void)state;
    struct remotes_fixture p;
    struct ip_range six;
    remotes_fixture_open(&p);
    assert_true(ip_range_parse(STR("fd00::/64"), &six));
    uint32_t n = ip_range_number(six);
    mem_auto char *same =
        mem_printf("%u.%u.%u.%u/32", n >> 24, n >> 16 & 255, n >> 8 & 255, n & 255);
    fixture_create(p.s, kind_node, "{'metadata':{'name':'n1'},'spec':{'podCIDRs':['fd00::/64']}}");
    says(&p, asks(2, "n2", same));
    assert_non_null(
        strstr(heard(&p.e, 2, 0)->text, "same VXLAN address as the pod range of node n1"));
    remotes_fixture_close(&p);
}

static void a_full_range_is_told_and_has_room_again_after_a_removal(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    struct remote_report all[257];
    for (unsigned i = 0; i < 257; i++) {
        mem_auto char *name = mem_printf("n%u", i);
        all[i] = asks(i + 1, name, NULL);
    }
    remotes_report(p.r, &p.e.edge, all, 257);
    fixture_advance(p.s, 50);
    assert_range(ranges_of(&p, "n255"), "10.244.255.0/24");
    assert_int_equal(ranges_of(&p, "n256").count, 0);
    expect(&p.e, 257, 0, NODE_MESSAGE_REFUSE);
    assert_non_null(strstr(heard(&p.e, 257, 0)->text, "CIDRNotAvailable"));
    struct actor *event = world_first(p.s->world, kind_event, NULL);
    while (event && !mp_is(doc_path(event->object->body, "reason"), "CIDRNotAvailable"))
        event = world_next(event, NULL);
    assert_non_null(event);
    fixture_delete(p.s, kind_node, "n7");
    says(&p, asks(300, "n256", NULL));
    assert_range(ranges_of(&p, "n256"), "10.244.7.0/24");
    remotes_fixture_close(&p);
}

/* --- any sequence --- */

enum { NODES = 40, STEPS = 600 };

static bool overlaps_with_others(const struct ip_range *ranges, unsigned own, struct ip_range range)
{
    for (unsigned i = 0; i < NODES; i++)
        if (i != own && ranges[i].first.size && ip_ranges_overlap(ranges[i], range)) return true;
    return false;
}

static void random_range(struct fixture *s, char out[IP_RANGE_TEXT])
{
    static const unsigned sizes[] = {18, 20, 23, 24, 24, 24, 26, 32};
    unsigned bits = sizes[fixture_random64(s) % 8];
    struct ip_range range = {{4, {10, 244, (uint8_t)fixture_random64(s)}}, (uint8_t)bits};
    char text[IP_RANGE_TEXT];
    ip_range_parse(str_of(ip_range_text(range, text)), &range); /* clears what follows the prefix */
    ip_range_text(range, out);
}

static void ranges_never_overlap_and_never_change(void **state)
{
    (void)state;
    struct remotes_fixture p;
    remotes_fixture_open(&p);
    struct ip_range ranges[NODES] = {0};
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned i = (unsigned)(fixture_random64(p.s) % NODES);
        mem_auto char *name = mem_printf("n%u", i);
        char text[IP_RANGE_TEXT];
        struct ip_range wanted;
        if (ranges[i].first.size && fixture_random64(p.s) % 2) {
            fixture_delete(p.s, kind_node, name);
            ranges[i] = (struct ip_range){0};
            continue;
        }
        bool own = fixture_random64(p.s) % 2;
        random_range(p.s, text);
        ip_range_parse(str_of(text), &wanted);
        says(&p, asks(step + 1, name, own ? text : NULL));
        edge_forget(&p.e);
        struct object *node = fixture_get(p.s, kind_node, name);
        if (!ranges[i].first.size && own && overlaps_with_others(ranges, i, wanted)) {
            assert_true(!node || !doc_path(node->body, "spec.podCIDRs").count);
            continue;
        }
        struct ip_range has;
        assert_true(ip_range_parse(mp_str(mp_at(ranges_of(&p, name), 0)), &has));
        assert_false(overlaps_with_others(ranges, i, has));
        if (ranges[i].first.size) assert_memory_equal(&has, &ranges[i], sizeof has);
        ranges[i] = has;
    }
    remotes_fixture_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_asks_is_welcomed_with_its_range),
        cmocka_unit_test(nodes_that_ask_at_once_get_different_ranges),
        cmocka_unit_test(a_node_that_does_not_ask_gets_none),
        cmocka_unit_test(a_range_that_overlaps_is_refused_with_the_reason),
        cmocka_unit_test(a_range_with_the_tunnel_address_of_another_is_refused),
        cmocka_unit_test(a_full_range_is_told_and_has_room_again_after_a_removal),
        cmocka_unit_test(ranges_never_overlap_and_never_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
