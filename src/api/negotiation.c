#include "api/negotiation.h"

#include "api/auth/secret_reads.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/codec/json.h"

/* Without a ?pretty parameter, JSON is indented only for interactive clients such as curl and browsers. */
static bool negotiation_wants_pretty(struct request *r)
{
    static const char *const interactive[] = {"curl", "Wget", "Mozilla/5.0"};
    static const char *const yes[] = {"1", "t", "T", "true", "TRUE", "True"};
    struct str value = http_param(r->x, "pretty"), agent = http_header(r->x, "User-Agent");
    for (size_t i = 0; value.n && i < COUNT_OF(yes); i++)
        if (str_is(value, yes[i])) return true;
    for (size_t i = 0; !value.n && i < COUNT_OF(interactive); i++)
        if (str_starts(agent, interactive[i])) return true;
    return false;
}

/* Some responses are not subject to content negotiation. Logs are plain text, connections may carry anything, and
 * OpenAPI documents have their own media types. */
static bool negotiation_applies(const struct request *r, struct str accept, bool is_legacy)
{
    const struct route *route = &r->route;
    if (route->type == ROUTE_RESOURCE)
        return !route->connect.n && !(route->sub && route->sub->streams);
    bool is_discovery = route->type != ROUTE_OTHER && route->type != ROUTE_UNKNOWN;
    return is_discovery && !is_legacy && !accept_aggregated(accept);
}

static void negotiation_refuse(struct request *r, struct str accept)
{
    const char *types = "application/json, application/yaml, application/vnd.kubernetes.protobuf";
    struct form form;
    if (request_watches(r) && accept_form(accept, (struct str){0}, ACCEPT_EXACT, &form) &&
        form.yaml) {
        r->form.yaml = form.kind == FORM_OBJECT;
        types = "application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch";
    }
    reply_error(r, 406, NULL, "only the following media types are accepted: %s", types);
}

/* Of a custom resource, only the metadata and the Scale have protobuf field numbers. */
static bool negotiation_lacks_protobuf(const struct request *r)
{
    return r->definition && r->form.protobuf && r->form.kind == FORM_OBJECT &&
           !(r->route.sub && r->route.sub->target == TARGET_SCALE);
}

static bool negotiation_check_include(struct request *r, struct str include)
{
    if (r->form.kind != FORM_TABLE || r->form.include != INCLUDE_METADATA || !include.n ||
        str_is(include, "Metadata"))
        return true;
    buf_auto struct buf quoted = BUF_INIT;
    json_write_str(include, &quoted);
    reply_error(r, 400, NULL,
                "Unable to convert to Table as requested: includeObject: Invalid value: %s: must "
                "be 'Metadata', 'Object', 'None', or empty",
                quoted.data);
    return false;
}

bool negotiation_choose_form(struct request *r)
{
    struct str accept = http_header(r->x, "Accept"), include = http_param(r->x, "includeObject");
    bool is_legacy = legacy_setting_is_enabled(r->api), watches = request_watches(r);
    unsigned limits = (watches ? ACCEPT_STREAM : 0) | (is_legacy ? 0 : ACCEPT_EXACT);
    if (!watches && !r->route.name.p && !str_is(http_method(r->x), "POST")) limits |= ACCEPT_LIST;
    bool acceptable = accept_form(accept, include, limits, &r->form);
    r->form.without_legacy = r->form.kind == FORM_TABLE && !is_legacy;
    secret_read_choose_form(r, watches);
    r->form.pretty = negotiation_wants_pretty(r);
    if (negotiation_lacks_protobuf(r)) {
        if (!is_legacy && !str_is(http_method(r->x), "DELETE")) {
            reply_error(r, 406, NULL,
                        "a custom resource has no protobuf encoding; accept application/json too");
            return false;
        }
        r->form.protobuf = false;
    }
    if (!negotiation_applies(r, accept, is_legacy)) return true;
    if (!acceptable) negotiation_refuse(r, accept);
    return acceptable && (is_legacy || negotiation_check_include(r, include));
}
