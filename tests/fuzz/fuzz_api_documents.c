/* What the server of an aggregated API says of itself: whatever it is, the masters' documents stay well-formed. */
#include "kube/aggregation/api_service.h"
#include "kube/openapi/openapi_foreign.h"
#include "kube/openapi/openapi_protobuf.h"
#include "proto/codec/json.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char own[] = "{\"paths\":{},\"definitions\":{\"own\":{}},\"parameters\":{}}";
    buf_auto struct buf doc = BUF_INIT, json = BUF_INIT, again = BUF_INIT, ours = BUF_INIT;
    buf_auto struct buf merged = BUF_INIT, v3 = BUF_INIT, encoded = BUF_INIT;
    if (json_parse((const char *)data, size, &doc, NULL)) return 0;
    const struct mp theirs = mp_read_buf(&doc);
    if (!api_service_put_aggregated(theirs, STR("example.com"), STR("v1"), &json))
        api_service_put_resources(theirs, STR("example.com"), STR("v1"), &json);
    int rc = json_parse(json.data, json.len, &again, NULL) |
             json_parse(own, sizeof own - 1, &ours, NULL);
    assert(rc == 0);
    openapi_merge(mp_read_buf(&ours), &theirs, 1, &merged);
    assert(mp_valid(merged.data, merged.len));
    assert(mp_path(mp_read_buf(&merged), "definitions.own").count == 0);
    openapi_put_protobuf(mp_read_buf(&merged), &encoded);
    openapi_v3_from_v2(theirs, "/apis/", &v3);
    assert(mp_read_buf(&v3).raw.n == v3.len);
    return 0;
}
