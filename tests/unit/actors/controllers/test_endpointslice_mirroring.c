/* Endpoints that users write, and the EndpointSlices that mirror them. */
#include "actors/fixture.h"
#include "actors/recorded_events.h"

static const char
    service[] = "{'metadata':{'name':'db'},'spec':{'ports':[{'port':5432}]}}",
    endpoints[] = "{'metadata':{'name':'db','labels':{'tier':'back'},'annotations':{'a':'b'}},"
                  "'subsets':[{'addresses':[{'ip':'10.1.2.3','hostname':'one'},{'ip':'fd00::1'}],"
                  "'notReadyAddresses':[{'ip':'10.1.2.4'}],'ports':[{'port':5432}]}]}";

static unsigned mirrors(struct fixture *s, const struct object **out)
{
    unsigned n = 0;
    for (struct actor *a = world_first(s->world, kind_endpointslice, istr_of("default")); a;
         a = world_next(a, istr_of("default"))) {
        if (!mp_is(mp_get(object_labels(a->object), "endpointslice.kubernetes.io/managed-by"),
                   "endpointslicemirroring-controller.k8s.io"))
            continue;
        assert_in_range(n, 0, 3);
        if (out) out[n] = a->object;
        n++;
    }
    return n;
}

static void endpoints_are_mirrored_as_slices(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    const struct object *slices[4], *v4, *v6;
    fixture_create(s, kind_endpoints, endpoints);
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 0); /* there is no service yet */
    fixture_create(s, kind_service, service);
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, slices), 2);
    bool first = mp_is(doc_path(slices[0]->body, "addressType"), "IPv4");
    v4 = slices[!first];
    v6 = slices[first];
    assert_true(mp_is(doc_path(v6->body, "addressType"), "IPv6"));
    assert_true(mp_is(mp_get(object_labels(v4), "kubernetes.io/service-name"), "db"));
    assert_true(mp_is(mp_get(object_labels(v4), "tier"), "back"));
    assert_true(mp_is(doc_path(v4->body, "metadata.annotations.a"), "b"));
    struct mp list = doc_path(v4->body, "endpoints"), port = mp_at(doc_path(v4->body, "ports"), 0);
    assert_int_equal(list.count, 2);
    assert_true(mp_is(mp_at(mp_get(mp_at(list, 0), "addresses"), 0), "10.1.2.3"));
    assert_true(mp_is(mp_get(mp_at(list, 0), "hostname"), "one"));
    assert_true(mp_bool(mp_path(mp_at(list, 0), "conditions.ready"), false));
    assert_false(mp_bool(mp_path(mp_at(list, 1), "conditions.ready"), true));
    assert_int_equal(mp_i64(mp_get(port, "port"), 0), 5432);
    assert_true(mp_is(mp_get(port, "name"), ""));
    struct mp owner = mp_at(doc_path(v4->body, "metadata.ownerReferences"), 0);
    assert_true(mp_is(mp_get(owner, "kind"), "Endpoints"));
    uint64_t revision = s->world->revision;
    fixture_advance(s, 1000);
    assert_int_equal(s->world->revision, revision); /* nothing has changed, so nothing is written */
    fixture_close(s);
}

static void slices_change_and_are_deleted_with_their_endpoints(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    const struct object *slices[4];
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints, endpoints);
    fixture_edit(s, kind_endpoints, "db", "subsets",
                 "[{'addresses':[{'ip':'10.9.9.9'}],'ports':[{'port':1}]},"
                 "{'addresses':[{'ip':'10.9.9.9'}],'ports':[{'port':2}]}]");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, slices), 2); /* one address, two sets of ports */
    mem_auto char *lost = mem_strdup(slices[0]->id->name);
    fixture_delete(s, kind_endpointslice, lost);
    fixture_edit(s, kind_endpointslice, slices[1]->id->name, "endpoints", "[]");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, slices), 2);
    assert_int_equal(doc_path(slices[0]->body, "endpoints").count, 1);
    assert_int_equal(doc_path(slices[1]->body, "endpoints").count, 1);
    fixture_edit(s, kind_endpoints, "db", "subsets", "[]");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_edit(s, kind_endpoints, "db", "subsets", "[{'addresses':[{'ip':'10.9.9.9'}]}]");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 1);
    fixture_delete(s, kind_endpoints, "db");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_close(s);
}

/* Services with a selector have slices of their own; a label or an annotation forbids a mirror. */
static void not_every_endpoints_is_mirrored(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints, endpoints);
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 2);
    fixture_edit(s, kind_endpoints, "db", "metadata.labels",
                 "{'endpointslice.kubernetes.io/skip-mirror':'true'}");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_edit(s, kind_endpoints, "db", "metadata.labels", "{}");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 2);
    fixture_edit(s, kind_endpoints, "db", "metadata.annotations",
                 "{'control-plane.alpha.kubernetes.io/leader':'{}'}");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_edit(s, kind_endpoints, "db", "metadata.annotations", "{}");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, NULL), 2);
    fixture_edit(s, kind_service, "db", "spec.selector", "{'app':'db'}");
    fixture_advance(s, 500);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_close(s);
}

/* The leader before stopped between two writes. */
static void a_new_leader_writes_missing_slices(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints, endpoints);
    fixture_advance(s, 100);
    s->slow = true;
    system_send(s->system, fixture_command_on(COMMAND_DELETE, kind_service, "db"));
    fixture_turn(s);
    system_lead(s->system, false);
    fixture_commit(s); /* folded, but this master no longer leads */
    assert_int_equal(mirrors(s, NULL), 2);
    s->slow = false;
    system_lead(s->system, true);
    fixture_advance(s, 500);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_close(s);
}

static void subsets_with_the_same_addresses_share_a_slice(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    const struct object *slices[4];
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints,
                   "{'metadata':{'name':'db'},'subsets':["
                   "{'addresses':[{'ip':'10.9.9.9'}],'ports':[{'name':'a','port':1}]},"
                   "{'addresses':[{'ip':'10.9.9.9'}],'ports':[{'name':'b','port':2}]}]}");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, slices), 1);
    assert_int_equal(doc_path(slices[0]->body, "ports").count, 2);
    assert_int_equal(doc_path(slices[0]->body, "endpoints").count, 1);
    /* A slice cannot have two ports of one name. */
    fixture_edit(s, kind_endpoints, "db", "subsets",
                 "[{'addresses':[{'ip':'10.9.9.9'}],'ports':[{'name':'a','port':1}]},"
                 "{'addresses':[{'ip':'10.9.9.9'}],'ports':[{'name':'a','port':2}]}]");
    fixture_advance(s, 100);
    assert_int_equal(mirrors(s, slices), 2);
    fixture_close(s);
}

static void addresses_beyond_the_limit_are_reported(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints, endpoints);
    for (unsigned count = 1000; count <= 1001; count++) {
        buf_auto struct buf text = BUF_INIT;
        buf_puts(&text, "[{'addresses':[");
        for (unsigned i = 0; i < count; i++)
            buf_printf(&text, "%s{'ip':'10.1.%u.%u'}", i ? "," : "", i / 200, i % 200 + 1);
        buf_puts(&text, "]}]");
        fixture_edit(s, kind_endpoints, "db", "subsets", text.data);
        fixture_advance(s, 200);
        assert_int_equal(events_about(s, "db", "TooManyAddressesToMirror"), count - 1000);
    }
    fixture_close(s);
}

static void a_service_keeps_its_mirrors_until_it_is_gone(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_service, service);
    fixture_create(s, kind_endpoints, endpoints);
    fixture_edit(s, kind_service, "db", "metadata.finalizers", "['a.b/c']");
    fixture_delete(s, kind_service, "db");
    fixture_advance(s, 200);
    assert_int_equal(mirrors(s, NULL), 2);
    fixture_edit(s, kind_service, "db", "metadata.finalizers", "[]");
    fixture_advance(s, 200);
    assert_int_equal(mirrors(s, NULL), 0);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(endpoints_are_mirrored_as_slices),
        cmocka_unit_test(slices_change_and_are_deleted_with_their_endpoints),
        cmocka_unit_test(not_every_endpoints_is_mirrored),
        cmocka_unit_test(a_new_leader_writes_missing_slices),
        cmocka_unit_test(subsets_with_the_same_addresses_share_a_slice),
        cmocka_unit_test(addresses_beyond_the_limit_are_reported),
        cmocka_unit_test(a_service_keeps_its_mirrors_until_it_is_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
