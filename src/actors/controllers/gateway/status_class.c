#include "actors/controllers/gateway/gateway_internal.h"
#include "proto/record/record.h"

/* The supported features, with the names and in the order that the Gateway API specifies. */
static const char *const features[] = {
    "Gateway",
    "GatewayHTTPListenerIsolation",
    "GatewayPort8080",
    "HTTPRoute",
    "HTTPRoute303RedirectStatusCode",
    "HTTPRoute307RedirectStatusCode",
    "HTTPRoute308RedirectStatusCode",
    "HTTPRouteBackendProtocolH2C",
    "HTTPRouteBackendProtocolWebSocket",
    "HTTPRouteBackendRequestHeaderModification",
    "HTTPRouteBackendTimeout",
    "HTTPRouteHostRewrite",
    "HTTPRouteMethodMatching",
    "HTTPRouteNamedRouteRule",
    "HTTPRouteParentRefPort",
    "HTTPRoutePathRedirect",
    "HTTPRoutePathRewrite",
    "HTTPRoutePortRedirect",
    "HTTPRouteQueryParamMatching",
    "HTTPRouteRequestTimeout",
    "HTTPRouteResponseHeaderModification",
    "HTTPRouteSchemeRedirect",
    "ReferenceGrant",
};
enum { FEATURES = COUNT_OF(features) };

void gateway_class_status(const struct object *class, int64_t now_s, struct buf *out)
{
    struct gateway_fault fault = {0};
    struct mp spec = doc_path(class->body, "spec");
    if (mp_get(spec, "parametersRef").type != MP_END && !gateway_class_has_pool(spec))
        fault = (struct gateway_fault){
            "InvalidParameters",
            "parametersRef can only name the ConfigMap kube-system/load-balancer",
            {0}};
    struct gateway_conditions conditions = {
        .object = class, .old = status_path(class->status, "conditions"), .now_s = now_s};
    record_list_auto struct record_list supported = {0};
    conditions_add(&conditions, "Accepted", "Accepted", &fault);
    for (unsigned i = 0; i < FEATURES; i++)
        record_list_add(&supported, RECORD(FIELD_TEXT("name", features[i])));
    record_write(out, RECORD(FIELD_LIST("conditions", &conditions.list),
                             FIELD_LIST("supportedFeatures", &supported)));
    record_list_free(&conditions.list);
}
