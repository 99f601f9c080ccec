/* Event objects that controllers record. */
#include "actors/fixture.h"

#include "actors/controllers/common/recorder.h"

static void a_repeated_event_raises_the_count(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_pod, "{'metadata':{'name':'x'},'spec':{}}");
    struct recorder *r = recorder_new(s->system, "tester", NULL);
    for (int i = 0; i < 5; i++) {
        recorder_event(r, fixture_get(s, kind_pod, "x"), "Warning", "Sneezed", "bless %s", "you");
        fixture_advance(s, 100);
    }
    assert_int_equal(world_count(s->world, kind_event), 1);
    struct object *e = world_first(s->world, kind_event, NULL)->object;
    assert_int_equal(mp_i64(doc_path(e->body, "count"), 0), 5);
    assert_true(mp_is(doc_path(e->body, "reason"), "Sneezed"));
    assert_true(mp_is(doc_path(e->body, "message"), "bless you"));
    assert_true(mp_is(doc_path(e->body, "involvedObject.kind"), "Pod"));
    assert_true(mp_is(doc_path(e->body, "involvedObject.name"), "x"));
    assert_true(mp_is(doc_path(e->body, "source.component"), "tester"));
    recorder_free(r);
    fixture_close(s);
}

static void the_rate_of_events_is_limited(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_pod, "{'metadata':{'name':'x'},'spec':{}}");
    struct recorder *r = recorder_new(s->system, "tester", NULL);
    for (int i = 0; i < 5000; i++)
        recorder_event(r, fixture_get(s, kind_pod, "x"), "Normal", "Chatter", "number %d", i);
    fixture_advance(s, 100);
    assert_in_range(world_count(s->world, kind_event), 1, 2001);
    recorder_free(r);
    fixture_close(s);
}

static void a_repeated_event_expires_later(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    fixture_create(s, kind_pod, "{'metadata':{'name':'x'},'spec':{}}");
    struct recorder *r = recorder_new(s->system, "tester", NULL);
    recorder_event(r, fixture_get(s, kind_pod, "x"), "Normal", "Old", "once");
    for (int i = 0; i < 4; i++) {
        recorder_event(r, fixture_get(s, kind_pod, "x"), "Normal", "Fresh", "again and again");
        fixture_advance(s, 2000);
    }
    assert_int_equal(world_count(s->world, kind_event), 1);
    assert_true(
        mp_is(doc_path(world_first(s->world, kind_event, NULL)->object->body, "reason"), "Fresh"));
    assert_int_equal(
        mp_i64(doc_path(world_first(s->world, kind_event, NULL)->object->body, "count"), 0), 4);
    fixture_advance(s, 5000);
    assert_int_equal(world_count(s->world, kind_event), 0);
    recorder_free(r);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_repeated_event_raises_the_count),
        cmocka_unit_test(the_rate_of_events_is_limited),
        cmocka_unit_test(a_repeated_event_expires_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
