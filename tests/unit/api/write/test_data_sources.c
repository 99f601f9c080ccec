/* Claims whose dataSourceRef names a namespace. Texts have ' for ". */
#include "api/local_http.h"

#define CLAIMS   "/api/v1/namespaces/default/persistentvolumeclaims"
#define STATEFUL "/apis/apps/v1/namespaces/default/statefulsets"
#define MERGE    "Content-Type: application/merge-patch+json\r\n"
#define IN(ns)   ",'namespace':'" ns "'"
#define SPEC(ns)                                                                                   \
    "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1'}},'"           \
    "dataSourceRef':{'kind':'PersistentVolumeClaim','name':'source'" ns "}}"
#define CLAIM(ns) "{'metadata':{'name':'a'}," SPEC(ns) "}"
#define SET(ns)                                                                                    \
    "{'metadata':{'name':'a'},'spec':{'selector':{'matchLabels':{'a':'b'}},'template':{'metadata'" \
    ":{'labels':{'a':'b'}},'spec':{'containers':[{'name':'c','image':'i'}]}},'"                    \
    "volumeClaimTemplates':[" CLAIM(ns) "]}}"
#define POD(ns)                                                                                    \
    "{'metadata':{'name':'a'},'spec':{'containers':[{'name':'c','image':'i'}],'volumes':[{'name':" \
    "'v','ephemeral':{'volumeClaimTemplate':{" SPEC(ns) "}}}]}}"

static const struct holder {
    const char *path, *foreign, *own, *plain;
} holders[] = {
    {CLAIMS, CLAIM(IN("other")), CLAIM(IN("default")), CLAIM("")},
    {STATEFUL, SET(IN("other")), SET(IN("default")), SET("")},
    {PODS, POD(IN("other")), POD(IN("default")), POD("")},
};

/* Creates or patches the object, and checks whether it has the source. Without it, there must be a warning. */
static void assert_written(struct local_cluster *c, const struct holder *h, bool creates,
                           const char *text, bool has_source)
{
    mem_auto char *json = mem_strdup(text);
    mem_auto char *target = mem_printf("%s%s", h->path, creates ? "" : "/a");
    for (char *p = json; (p = strchr(p, '\''));) *p = '"';
    request_with(c, creates ? "POST" : "PATCH", target, creates ? NULL : MERGE, str_of(json));
    const char *body = last_response->body.data;
    if (last_response->status != (creates ? 201 : 200)) fail_msg("%s: %s", target, body);
    assert_int_equal(strstr(body, "\"name\":\"source\"") != NULL, has_source);
    assert_null(strstr(body, "\"source\",\"namespace\""));
    assert_int_equal(strstr(last_response->headers.data, "dataSourceRef is dropped") != NULL,
                     !has_source);
}

static void a_source_in_another_namespace_is_dropped(void **state)
{
    for (const struct holder *h = holders; h < holders + COUNT_OF(holders); h++) {
        assert_written(*state, h, true, h->foreign, false);
        assert_written(*state, h, false, h->foreign, false);
    }
}

static void a_source_in_the_same_namespace_stays(void **state)
{
    for (const struct holder *h = holders; h < holders + COUNT_OF(holders); h++) {
        assert_written(*state, h, true, h->own, true);
        assert_written(*state, h, false, h->own, true);
    }
}

/* Earlier versions stored the reference without its namespace. */
static void the_manifest_of_a_stored_source_still_applies(void **state)
{
    for (const struct holder *h = holders; h < holders + COUNT_OF(holders); h++) {
        assert_written(*state, h, true, h->plain, true);
        assert_written(*state, h, false, h->foreign, true);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_source_in_another_namespace_is_dropped),
        TEST(a_source_in_the_same_namespace_stays),
        TEST(the_manifest_of_a_stored_source_still_applies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
