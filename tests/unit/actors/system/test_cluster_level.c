/* What holds the cluster level (actors/objects/world/level_limits.h), and what can be stored meanwhile. */
#include "actors/fixture.h"

#include "actors/admission/admission.h"
#include "actors/objects/world/upgrade_record.h"

enum { HELD = 9 };

#define OWN_SECRET(name, type, notes)                                                              \
    "{'metadata':{'namespace':'kube-system','name':'" name "','annotations':{" notes               \
    "}},'type':'" type "'}"
#define RECORD_TEXT OWN_SECRET(UPGRADE_SECRET, UPGRADE_SECRET_TYPE, "'" UPGRADE_LOG_FORMAT "':'9'")

static struct fixture *open_at(uint64_t level)
{
    struct fixture *s = fixture_open(NULL);
    s->world->format = level;
    system_set_supported_level(s->system, level);
    return s;
}

static struct level_limits *limits_of(struct fixture *s)
{
    return admission_level_limits(s->world->admission);
}

static void assert_advice(struct fixture *s, const char *advice)
{
    struct error err = {0};
    assert_int_equal(system_require_feature(s->system, FEATURE_API_1_37, "it", &err), E_CONFLICT);
    mem_auto char *text =
        mem_printf("it needs cluster level 11, but the cluster has level 9; %s", advice);
    assert_string_equal(err.text, text);
}

static void delete_record(struct fixture *s)
{
    assert_true(fixture_send(s, command_new(COMMAND_DELETE, kind_secret, istr_of(UPGRADE_NAMESPACE),
                                            STR(UPGRADE_SECRET), istr_of("tester")))
                    .removed);
}

static void only_a_confirmation_ends_a_required_wait(void **state)
{
    (void)state;
    struct fixture *s = open_at(HELD);
    limits_of(s)->requires_confirmation = true;
    assert_advice(s, "upgrade all masters first, and then run 'logship upgrade confirm'");
    /* This gives an upgrade up, because a master still runs the old version. */
    fixture_create(s, kind_secret, RECORD_TEXT);
    delete_record(s);
    system_set_supported_level(s->system, LEVEL_NEWEST);
    fixture_create(s, kind_secret, "{'metadata':{'name':'" UPGRADE_SECRET "'}}");
    fixture_delete(s, kind_secret, UPGRADE_SECRET);
    assert_advice(s, "the upgrade is not confirmed: run 'logship upgrade confirm'");
    fixture_create(s, kind_secret, RECORD_TEXT);
    assert_int_equal(s->world->format, HELD);
    delete_record(s);
    assert_int_equal(s->world->format, LEVEL_NEWEST);
    fixture_close(s);
}

static void settings_that_were_not_read_hold_the_level(void **state)
{
    (void)state;
    struct fixture *s = open_at(HELD);
    fixture_create(s, kind_secret, OWN_SECRET(SETTINGS_SECRET, SETTINGS_SECRET_TYPE, ""));
    system_set_supported_level(s->system, LEVEL_NEWEST);
    assert_int_equal(system_level(s->system), HELD);
    limits_of(s)->settings_revision = settings_secret_find(s->world)->revision;
    assert_int_equal(system_level(s->system), LEVEL_NEWEST);
    fixture_close(s);
}

static void a_new_cluster_needs_no_confirmation(void **state)
{
    (void)state;
    struct fixture *s = open_at(LEVEL_FIRST);
    limits_of(s)->requires_confirmation = true;
    system_set_supported_level(s->system, LEVEL_NEWEST);
    assert_int_equal(system_level(s->system), LEVEL_NEWEST);
    fixture_close(s);
}

static void a_dropped_field_is_no_change(void **state)
{
    (void)state;
    struct fixture *s = open_at(HELD);
    controllers_stop(s->controllers);
    const struct kind *hpa = kind_by_key(STR("horizontalpodautoscalers.autoscaling")),
                      *driver = kind_by_key(STR("csidrivers.storage.k8s.io"));
    const char *status =
        "{'observedGeneration':1,'conditions':[{'type':'A','observedGeneration':1}]}";
    fixture_create(s, hpa, "{'metadata':{'name':'x'},'spec':{'minReplicas':1}}");
    fixture_set_status(s, hpa, "x", status);
    doc_auto struct doc *kept = fixture_doc("{'observedGeneration':1,'conditions':[{'type':'A'}]}");
    assert_true(status_same(fixture_get(s, hpa, "x")->status, kept));
    fixture_create(s, driver,
                   "{'metadata':{'name':'x'},'spec':{'preventPodSchedulingIfMissing':false}}");
    assert_int_equal(doc_path(fixture_get(s, driver, "x")->body, "spec").count, 0);

    const uint64_t revision = s->world->revision,
                   generation = fixture_get(s, driver, "x")->generation;
    fixture_set_status(s, hpa, "x", status);
    assert_int_equal(
        fixture_edit(s, driver, "x", "spec.preventPodSchedulingIfMissing", "false").http, 200);
    assert_int_equal(s->world->revision, revision);
    fixture_send(s, fixture_command(COMMAND_UPDATE, driver,
                                    "{'metadata':{'name':'x','labels':{'a':'b'}},'spec':{'"
                                    "preventPodSchedulingIfMissing':false}}"));
    assert_int_equal(s->world->revision, revision + 1);
    assert_int_equal(fixture_get(s, driver, "x")->generation, generation);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_confirmation_ends_a_required_wait),
        cmocka_unit_test(settings_that_were_not_read_hold_the_level),
        cmocka_unit_test(a_new_cluster_needs_no_confirmation),
        cmocka_unit_test(a_dropped_field_is_no_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
