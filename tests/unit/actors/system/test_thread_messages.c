/* What the core thread hands to other threads: calls to servers, batches of changes and its status. */
#include "actors/system/api_call.h"
#include "actors/system/bare_system.h"
#include "actors/system/gate.h"
#include "actors/system/gate_status.h"

static void answer_call(struct api_caller *caller, struct api_call *c)
{
    (void)caller;
    c->status = 200;
    c->answer = doc_empty();
}

static void call_done(struct api_call *c)
{
    *(int *)c->data = c->status;
}

static void create_api_services(struct fixture *s)
{
    fixture_create(
        s, kind_apiservice,
        "{'metadata':{'name':'v1.a.io'},'spec':{'group':'a.io','version':'v1','service':{}}}");
    fixture_create(s, kind_apiservice,
                   "{'metadata':{'name':'v1.b.io'},'spec':{'group':'b.io','version':'v1'}}");
}

static void only_a_remote_service_of_an_upgraded_cluster_is_called(void **state)
{
    (void)state;
    struct api_caller caller = {.call = answer_call};
    BARE(s, .api_caller = &caller);
    BARE(without_caller);
    create_api_services(s);
    create_api_services(without_caller);
    assert_non_null(api_call_service(s->system, STR("v1.a.io")));
    assert_null(api_call_service(s->system, STR("v1.b.io")));
    assert_null(api_call_service(s->system, STR("v1.c.io")));
    assert_null(api_call_service(without_caller->system, STR("v1.a.io")));
    s->world->format = feature_level(FEATURE_EXTENSIONS) - 1;
    system_set_supported_level(s->system, s->world->format);
    assert_false(api_calls_possible(s->system));
}

static void a_call_owns_its_parts_until_it_ends(void **state)
{
    (void)state;
    struct api_caller caller = {.call = answer_call};
    BARE(s, .api_caller = &caller);
    create_api_services(s);
    struct object *service = fixture_get(s, kind_apiservice, "v1.a.io");
    fixture_create(s, kind_node, "{'metadata':{'name':'n1'}}");
    struct object *node = world_get(s->world, kind_node, NULL, STR("n1"));
    struct api_call *calls[] = {api_call_new(service, "ann", "/cups"),
                                api_call_to_kubelet(node, "/stats")};
    assert_ptr_equal(calls[0]->service, service);
    assert_string_equal(calls[0]->user, "ann");
    assert_ptr_equal(calls[1]->kubelet, node);
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        struct api_call *c = calls[i];
        int status = 0;
        assert_string_equal(c->method, "GET");
        assert_string_equal(c->path, i ? "/stats" : "/apis/a.io/v1/cups");
        assert_int_equal(c->timeout_ms, 5000);
        buf_puts(&c->params[i].value, "value");
        c->peer =
            (struct peer_request){object_ref(service), object_ref(service), .known = doc_empty()};
        api_call_start(s->system, c, i ? NULL : call_done, &status);
        api_call_end(c);
        assert_int_equal(status, i ? 0 : 200);
    }
    assert_string_equal(api_call_groups(API_CALL_AGGREGATOR)[0], "system:masters");
    assert_string_equal(api_call_groups("system:serviceaccount:kube-system:a")[0],
                        "system:serviceaccounts");
}

static void a_batch_of_changes_keeps_its_objects_until_its_last_reference(void **state)
{
    (void)state;
    struct object *o = object_new(ident_new(kind_node, NULL, STR("n")), doc_empty(), NULL);
    struct feed_batch *b = feed_batch_new(2);
    while (b->count < 2)
        b->changes[b->count++] =
            (struct feed_change){.before = object_ref(o), .after = object_ref(o)};
    feed_batch_ref(b);
    feed_batch_unref(b);
    assert_int_equal(o->refs, 5);
    feed_batch_unref(b);
    assert_int_equal(o->refs, 1);
    feed_batch_unref(NULL);
    object_unref(o);
}

static void a_status_keeps_copies_of_texts_and_can_be_filled_again(void **state)
{
    (void)state;
    mem_auto struct gate_status *status = mem_new(struct gate_status);
    for (int round = 0; round < 2; round++) {
        assert_string_equal(gate_status_keep(status, (struct str){0}), "");
        for (int i = 0; i < 16; i++)
            assert_string_equal(gate_status_keep(status, (struct str){"text", 2}), "te");
        assert_int_equal(status->text_count, 16);
        gate_status_free(status);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_remote_service_of_an_upgraded_cluster_is_called),
        cmocka_unit_test(a_call_owns_its_parts_until_it_ends),
        cmocka_unit_test(a_batch_of_changes_keeps_its_objects_until_its_last_reference),
        cmocka_unit_test(a_status_keeps_copies_of_texts_and_can_be_filled_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
