/* Stored objects that break a rule stay changeable, as long as an update adds no mistake. */
#include "kube/validation/validate_helper.h"

#define SET_OF(meta, more, containers)                                                             \
    "{'metadata':{'name':'x'" meta "},'spec':{" more "'selector':{'matchLabels':{'a':'1'}},"       \
    "'template':{'metadata':{'labels':{'a':'1'}},'spec':{'containers':[" containers "]}}}}"
#define SET(containers)    SET_OF("", "", containers)
#define WITH(name, ports)  "{'name':'" name "','image':'i','ports':[" ports "]}"
#define PORT(name)         "{'name':'" name "','containerPort':1}"
#define LONG               PORT("prometheus-metrics")
#define LONG_AT(container) "spec.template.spec.containers[" #container "].ports["

static const char sets[] = "statefulsets.apps";

static void stored_mistakes_stay(void **state)
{
    const char *stored = SET_OF(",'finalizers':['a.b/c']", "", WITH("a", LONG));
    (void)state;
    assert_cause(sets, stored, NULL, LONG_AT(0) "0].name|FieldValueInvalid");
    assert_causes(sets, SET(WITH("a", LONG)), stored, "");
    assert_causes(sets, SET_OF("", "'replicas':5,", WITH("a", LONG)), stored, "");
    assert_causes(sets, SET(WITH("b", "") "," WITH("a", PORT("web") "," LONG)), stored, "");
    assert_causes(sets, SET(WITH("renamed", LONG)), stored, "");
    struct causes of_status = validated_part(sets, "status", stored, stored);
    assert_int_equal(of_status.count, 0);
}

static void only_new_mistakes_are_reported(void **state)
{
    const char *stored = SET(WITH("a", LONG) "," WITH("b", ""));
    (void)state;
    assert_causes(sets, SET_OF("", "'replicas':-1,", WITH("a", LONG)), stored,
                  "spec.replicas|FieldValueInvalid|Invalid value: -1: must be greater than or "
                  "equal to 0\n");
    assert_cause(sets, SET(WITH("a", PORT("prometheus-exporter"))), stored, LONG_AT(0));
    assert_cause(sets, SET(WITH("a", LONG) "," WITH("c", LONG)), stored, LONG_AT(1));
    assert_cause(sets, SET(WITH("a", "") "," WITH("b", LONG)), stored, LONG_AT(1));
    assert_cause(sets, SET_OF("", "'serviceName':'s',", WITH("a", LONG)), stored,
                 "spec|FieldValueForbidden");
}

static void the_order_of_fields_does_not_count(void **state)
{
#define SECURED(context) SET("{'name':'a','image':'i','securityContext':{" context "}}")
    const char *stored = SECURED("'privileged':true,'allowPrivilegeEscalation':false");
    (void)state;
    assert_cause(sets, stored, NULL, "cannot set `allowPrivilegeEscalation` to false");
    assert_causes(sets, SECURED("'allowPrivilegeEscalation':false,'privileged':true"), stored, "");
}

/* Makes a set of `count` containers that lack an image, from number `first` on and round again. */
static char *set_without_images(unsigned count, unsigned first, const char *more)
{
    buf_auto struct buf list = BUF_INIT;
    for (unsigned i = 0; i < count; i++)
        buf_printf(&list, "%s{'name':'c%u'}", i ? "," : "", (first + i) % count);
    return mem_printf(SET("%s%s"), list.data, more);
}

static void many_stored_mistakes_hide_no_new_one(void **state)
{
    enum { COUNT = 100 }; /* more than an answer has causes */
    mem_auto char *stored = set_without_images(COUNT, 0, "");
    (void)state;
    for (unsigned first = 0; first < COUNT; first += 33) {
        mem_auto char *moved = set_without_images(COUNT, first, "");
        mem_auto char *worse = set_without_images(COUNT, first, ",{'name':'new'}");
        assert_causes(sets, moved, stored, "");
        assert_causes(sets, worse, stored,
                      "spec.template.spec.containers[100].image|FieldValueRequired|Required "
                      "value\n");
    }
}

static void a_forbidden_request_is_no_stored_mistake(void **state)
{
    const char *mirror = "{'metadata':{'name':'x','annotations':{'kubernetes.io/config.mirror':"
                         "'m'}},'spec':{'nodeName':'n'," GOOD "}}";
    struct causes causes = validated_part("pods", "ephemeralcontainers", mirror, mirror);
    (void)state;
    assert_int_equal(causes.count, 1);
    causes_free(&causes);
}

static size_t inherited_causes(const char *pod)
{
    buf_auto struct buf given = doc_of(pod), whole = BUF_INIT;
    struct causes causes = {0};
    defaults_apply(kind_pod, doc_mp(&given), &whole);
    validate_inherited(kind_pod, doc_mp(&whole), &causes);
    size_t count = causes.count;
    causes_free(&causes);
    return count;
}

static void pods_of_stored_templates_skip_newer_rules(void **state)
{
    const char *pod = META "'spec':{" GOOD ",'topologySpreadConstraints':[{'maxSkew':1,"
                           "'topologyKey':'z','whenUnsatisfiable':'ScheduleAnyway','labelSelector':"
                           "{'matchLabels':{'a':'no label'}}}]}}";
    (void)state;
    assert_cause("pods", pod, NULL, "labelSelector.matchLabels|FieldValueInvalid");
    assert_int_equal(inherited_causes(pod), 0);
    assert_int_equal(inherited_causes(META "'spec':{'containers':[" WITH("a", LONG) "]}}"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_mistakes_stay),
        cmocka_unit_test(only_new_mistakes_are_reported),
        cmocka_unit_test(the_order_of_fields_does_not_count),
        cmocka_unit_test(many_stored_mistakes_hide_no_new_one),
        cmocka_unit_test(a_forbidden_request_is_no_stored_mistake),
        cmocka_unit_test(pods_of_stored_templates_skip_newer_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
