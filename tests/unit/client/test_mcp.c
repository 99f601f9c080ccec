/* Tests the messages of logship mcp, and the results for responses that contain Secrets or are large. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/mem.h"
#include "client/mcp/protocol.h"
#include "client/mcp/result.h"
#include "proto/codec/json.h"

/* Returns the text with double quotes in place of single ones, which keeps the JSON in this file readable. */
static char *with_double_quotes(const char *text)
{
    char *json = mem_strdup(text);
    for (char *c = json; (c = strchr(c, '\''));) *c = '"';
    return json;
}

static void messages_get_the_responses_of_the_specification(void **state)
{
    (void)state;
#define CALL(method, params) "{'jsonrpc':'2.0','id':1,'method':'" method "','params':{" params "}}"
#define VERSION(date)                                                                              \
    "'_meta':{'io.modelcontextprotocol/protocolVersion':'" date                                    \
    "','io.modelcontextprotocol/clientCapabilities':{}}"
    static const char *const cases[][2] = {
        {CALL("initialize", "'protocolVersion':'2025-03-26'"), "'protocolVersion':'2025-03-26'"},
        {CALL("initialize", "'protocolVersion':'1999'"), "'protocolVersion':'2025-11-25'"},
        {CALL("ping", ""), "{'jsonrpc':'2.0','id':1,'result':{}}\n"},
        {CALL("server/discover", VERSION("2026-07-28")), "'supportedVersions':['2026-07-28'"},
        {CALL("tools/list", VERSION("2026-07-28")), "'resultType':'complete'"},
        {CALL("tools/list", VERSION("2099-01-01")), "-32022"},
        {CALL("tools/list", ""), "'readOnlyHint':true"},
        {CALL("tools/call", "'name':'erase'"), "-32602"},
        {CALL("tools/call", "'name':'why'"), "is required'}],'isError':true"},
        {CALL("tools/call", "'name':'get_object','arguments':{'name':'..'}"), "must be a name"},
        {CALL("resources/list", ""), "-32601"},
        {"{'id':1,'method':'ping'}", "'id':1,'error':{'code':-32600"},
        {"[]", "-32600"},
        {"{", "'id':null,'error':{'code':-32700"},
        {"[" CALL("ping", "") "]", "[{'jsonrpc':'2.0','id':1,'result':{}}]\n"},
        {"{'jsonrpc':'2.0','method':'tools/call'}", NULL},
        {"{'jsonrpc':'2.0','id':1,'result':{}}", NULL},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf out = BUF_INIT;
        mem_auto char *line = with_double_quotes(cases[i][0]);
        mem_auto char *expected = with_double_quotes(str_not_null(cases[i][1]));
        mcp_handle_line(&(struct mcp_backend){0}, str_of(line), &out);
        if (*expected ? !strstr(str_not_null(out.data), expected) : out.len > 0)
            fail_msg("%s: %s", line, str_not_null(out.data));
    }
}

/* These responses are those of an older master, which ignores the request to hide Secrets. */
static void secret_values_are_removed_and_other_values_stay(void **state)
{
    (void)state;
    static const char *const responses[] = {
        "{'items':[{'resource':'secrets','fields':[{'path':'data.KEPT','old':'LEAK','new':'LEAK'}]}"
        "]}",
        "{'resource':'secrets','fields':[{'path':'metadata','new':{'annotations':{'a':'LEAK'}}},{'"
        "path':'type','new':'KEPT'}]}",
        "{'object':{'resource':'secrets'},'lines':[{'text':'a: "
        "LEAK','path':'metadata.annotations.KEPT'}]}",
        "{'items':[{'resource':'secrets','now':{'data':{'KEPT':'LEAK'}},'wanted':{'data':{'a':'"
        "LEAK'}}}]}",
        "{'resource':'secrets','likely':[{'resource':'configmaps','fields':[{'path':'data.a','new':"
        "'KEPT'}]}]}",
        "{'kind':'ConfigMap','metadata':{'name':'sh.helm.release.v1.KEPT.v1'},'data':{'release':'"
        "LEAK'}}",
        "{'resource':'configmaps','name':'sh.helm.release.v1.KEPT.v1','text':'data.release LEAK'}",
        "{'spec':{'a':'KEPT','manifests':[{'kind':'Secret','stringData':{'a':'LEAK'}}]}}",
        "{'resource':'objects.example.com','fields':[{'path':'spec.manifest.data.KEPT','new':'LEAK'"
        "}]}",
        "{'metadata':{'annotations':{'a':'KEPT','kubectl.kubernetes.io/"
        "last-applied-configuration':'LEAK'}}}",
    };
    for (size_t i = 0; i < COUNT_OF(responses); i++) {
        buf_auto struct buf packed = BUF_INIT, out = BUF_INIT;
        mem_auto char *json = with_double_quotes(responses[i]);
        assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
        assert_int_equal(mcp_result_put(mp_read_buf(&packed), &out, NULL), 0);
        if (strstr(out.data, "LEAK") || !strstr(out.data, "KEPT")) fail_msg("%s", out.data);
    }
}

static void a_large_result_is_shortened_and_never_skips_items(void **state)
{
    (void)state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    for (int round = 0; round < 20; round++) {
        buf_auto struct buf value = BUF_INIT, response = BUF_INIT, out = BUF_INIT,
                            packed = BUF_INIT;
        record_list_auto struct record_list items = {0};
        for (int n = rand_r(&seed) % 600; n; n--) buf_puts(&value, "\xe2\x82\xac<");
        for (int n = rand_r(&seed) % (round % 2 ? 300 : 30); n >= 0; n--)
            record_list_add(&items, RECORD(FIELD_TEXT("new", &value)));
        record_write(&response, RECORD(FIELD_TEXT("continue", "7"), FIELD_LIST("items", &items)));
        assert_int_equal(mcp_result_put(mp_read_buf(&response), &out, NULL), 0);
        assert_true(out.len <= MCP_RESULT_MAX);
        assert_int_equal(json_parse(out.data, out.len, &packed, NULL), 0);
        struct mp root = mp_read_buf(&packed);
        bool has_all = mp_at(mp_get(root, "items"), items.count - 1).type == MP_MAP;
        assert_int_equal(mp_is(mp_get(root, "continue"), "7"), has_all);
        assert_int_equal(mp_get(root, "truncated").type == MP_END,
                         mp_same(root, mp_read_buf(&response)));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_get_the_responses_of_the_specification),
        cmocka_unit_test(secret_values_are_removed_and_other_values_stay),
        cmocka_unit_test(a_large_result_is_shortened_and_never_skips_items),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
