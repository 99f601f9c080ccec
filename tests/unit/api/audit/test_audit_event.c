/* Events of Kubernetes' audit log: their form, the way of a request, and documents without managed fields. */
#include "api/audit/audit_event.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void an_event_has_kubernetes_form(void **state)
{
    (void)state;
    buf_auto struct buf line = BUF_INIT, notes = BUF_INIT;
    mp_put_z(&notes, "a/b");
    mp_put_z(&notes, "\"c\"");
    audit_event_put(&(struct audit_event){.level = AUDIT_LEVEL_REQUEST,
                                          .stage = AUDIT_STAGE_COMPLETE,
                                          .id = STR("1-2"),
                                          .uri = STR("/api/v1/pods?a=b&c"),
                                          .verb = STR("create"),
                                          .user = STR("{\"username\":\"ann\"}"),
                                          .addresses = STR("[\"10.0.0.7\"]"),
                                          .agent = STR("kubectl"),
                                          .object = {.resource = STR("pods"), .ns = STR("web")},
                                          .status = STR("{\"code\":201}"),
                                          .request = STR("{}"),
                                          .received_us = 1000001,
                                          .stage_us = 2000000,
                                          .annotations = buf_str(&notes)},
                    &line);
    assert_string_equal(line.data,
                        "{\"kind\":\"Event\",\"apiVersion\":\"audit.k8s.io/v1\",\"level\":"
                        "\"Request\",\"auditID\":\"1-2\",\"stage\":\"ResponseComplete\","
                        "\"requestURI\":\"/api/v1/pods?a=b\\u0026c\",\"verb\":\"create\",\"user\":"
                        "{\"username\":\"ann\"},\"sourceIPs\":[\"10.0.0.7\"],\"userAgent\":"
                        "\"kubectl\",\"objectRef\":{\"resource\":\"pods\",\"namespace\":\"web\"},"
                        "\"responseStatus\":{\"code\":201},\"requestObject\":{},"
                        "\"requestReceivedTimestamp\":\"1970-01-01T00:00:01.000001Z\","
                        "\"stageTimestamp\":\"1970-01-01T00:00:02.000000Z\",\"annotations\":"
                        "{\"a/b\":\"\\\"c\\\"\"}}\n");
}

static void addresses_are_those_of_the_way(void **state)
{
    static const struct {
        const char *forwarded, *real, *peer, *list;
    } ways[] = {
        {NULL, NULL, "10.0.0.7:52110", "[\"10.0.0.7\"]"},
        {NULL, NULL, "[::1]:52110", "[\"::1\"]"},
        {"192.0.2.1, 192.0.2.2", NULL, "10.0.0.7:1", "[\"192.0.2.1\",\"192.0.2.2\",\"10.0.0.7\"]"},
        {"192.0.2.1,unknown", "192.0.2.1", "10.0.0.7:1", "[\"192.0.2.1\",\"10.0.0.7\"]"},
        {"192.0.2.1,10.0.0.7", "192.0.2.9", "192.0.2.9:1",
         "[\"192.0.2.1\",\"10.0.0.7\",\"192.0.2.9\"]"},
        {"x\",\"y", "z", "10.0.0.7:1", "[\"10.0.0.7\"]"},
        {NULL, NULL, "", "[]"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        buf_auto struct buf list = BUF_INIT;
        audit_put_addresses(str_of(ways[i].forwarded), str_of(ways[i].real), str_of(ways[i].peer),
                            &list);
        assert_string_equal(list.data, ways[i].list);
    }
}

static void managed_fields_are_left_out(void **state)
{
    static const char *const documents[][2] = {
        {"{\"metadata\":{\"name\":\"a\",\"managedFields\":[1]},\"spec\":{\"managedFields\":1}}",
         "{\"metadata\":{\"name\":\"a\"},\"spec\":{\"managedFields\":1}}"},
        {"{\"items\":[{\"metadata\":{\"managedFields\":[]}},{\"metadata\":{\"name\":\"b\"}}]}",
         "{\"items\":[{\"metadata\":{}},{\"metadata\":{\"name\":\"b\"}}]}"},
        {"{\"rows\":[{\"cells\":[1],\"object\":{\"metadata\":{\"managedFields\":[]}}}]}",
         "{\"rows\":[{\"cells\":[1],\"object\":{\"metadata\":{}}}]}"},
        {"[{\"op\":\"remove\",\"path\":\"/a\"}]", "[{\"op\":\"remove\",\"path\":\"/a\"}]"},
        {"{\"metadata\":null,\"items\":3}", "{\"metadata\":null,\"items\":3}"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof documents / sizeof *documents; i++) {
        buf_auto struct buf packed = BUF_INIT, json = BUF_INIT, whole = BUF_INIT;
        const char *text = documents[i][0];
        assert_int_equal(json_parse(text, strlen(text), &packed, NULL), 0);
        audit_put_document(mp_read_buf(&packed), true, &json);
        assert_string_equal(json.data, documents[i][1]);
        audit_put_document(mp_read_buf(&packed), false, &whole);
        assert_string_equal(whole.data, text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_event_has_kubernetes_form),
        cmocka_unit_test(addresses_are_those_of_the_way),
        cmocka_unit_test(managed_fields_are_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
