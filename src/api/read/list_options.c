/* Parses and validates the query parameters of a list or a watch. */
#include "api/read/list.h"

#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "proto/codec/json.h"

#define MATCH "resourceVersionMatch"

static void list_forbid(struct causes *c, const char *field, const char *why)
{
    causes_add(c, "FieldValueForbidden", field, "Forbidden: %s", why);
}

static void list_refuse_match(struct causes *c, struct str match, const char *supported)
{
    buf_auto struct buf text = BUF_INIT;
    json_write_str(match, &text);
    causes_add(c, "FieldValueNotSupported", MATCH, "Unsupported value: %s: supported values: %s",
               text.data, supported);
}

/* Validates ?resourceVersionMatch= and ?sendInitialEvents= for a list. */
static void list_check_match(struct request *r, struct causes *c)
{
    struct str match = http_param(r->x, MATCH), version = http_param(r->x, "resourceVersion");
    if (http_param(r->x, "sendInitialEvents").n)
        list_forbid(c, "sendInitialEvents", "sendInitialEvents is forbidden for list");
    if (!match.n) return;
    if (!version.n) list_forbid(c, MATCH, MATCH " is forbidden unless resourceVersion is provided");
    if (http_param(r->x, "continue").n)
        list_forbid(c, MATCH, MATCH " is forbidden when continue is provided");
    if (!str_is(match, "Exact") && !str_is(match, "NotOlderThan"))
        list_refuse_match(c, match, "\"Exact\", \"NotOlderThan\", \"\"");
    if (str_is(match, "Exact") && str_is(version, "0"))
        list_forbid(c, MATCH, MATCH " \"exact\" is forbidden for resourceVersion \"0\"");
}

static void watch_check_match(struct request *r, struct causes *c)
{
    struct str match = http_param(r->x, MATCH);
    bool all = http_param(r->x, "sendInitialEvents").n > 0;
    if (all && !match.n)
        list_forbid(c, MATCH, "sendInitialEvents requires setting " MATCH " to NotOlderThan");
    else if (all && !str_is(match, "NotOlderThan"))
        list_refuse_match(c, match, "\"NotOlderThan\"");
    else if (!all && match.n)
        list_forbid(c, MATCH, MATCH " is forbidden for watch unless sendInitialEvents is provided");
}

bool list_check(struct request *r)
{
    struct causes causes = {0};
    (request_watches(r) ? watch_check_match : list_check_match)(r, &causes);
    bool good = causes.count == 0;
    if (!good) reply_invalid_as(r, "meta.k8s.io", "ListOptions", (struct str){0}, &causes);
    causes_free(&causes);
    return good;
}

bool list_number(struct request *r, const char *param, int64_t *out)
{
    struct str text = http_param(r->x, param);
    *out = 0;
    if (!text.p || (text.n && str_to_i64(text, out))) return true;
    size_t digits = text.n && text.p[0] == '-';
    while (digits < text.n && text.p[digits] >= '0' && text.p[digits] <= '9') digits++;
    reply_error(r, 400, NULL, "strconv.ParseInt: parsing \"%.*s\": %s", STR_ARGS(text),
                text.n && digits == text.n ? "value out of range" : "invalid syntax");
    return false;
}

bool list_has_source_version(struct request *r)
{
    struct str text = http_param(r->x, "resourceVersion");
    return r->api->recording && text.n && !str_starts(text, RECORDING_REVISION_PREFIX);
}

bool list_version(struct request *r, uint64_t *out)
{
    struct str text = http_param(r->x, "resourceVersion");
    if (!text.n || list_has_source_version(r) || str_to_u64(text, out)) return true;
    reply_error(r, 400, NULL,
                "invalid resource version: resourceVersion: Invalid value: \"%.*s\": "
                "strconv.ParseUint: parsing \"%.*s\": invalid syntax",
                STR_ARGS(text), STR_ARGS(text));
    return false;
}

enum freshness list_freshness(struct request *r)
{
    return str_is(http_param(r->x, "resourceVersion"), "0") ? FRESH_ANY : FRESH_LINEARIZABLE;
}

static enum list_moment list_moment(struct request *r, const struct listing *l)
{
    struct str match = http_param(r->x, MATCH);
    if (!http_param(r->x, "resourceVersion").n) return LIST_NEWEST;
    if (str_is(match, "Exact")) return LIST_EXACT;
    if (l->revision == 0) return LIST_ANY;
    /* Without ?resourceVersionMatch, a paginated list reads exactly this revision, as in older versions of
     * Kubernetes. */
    return !match.n && l->limit ? LIST_EXACT : LIST_NOT_OLDER;
}

static bool list_parse_page(struct request *r, struct listing *l)
{
    struct str token = http_param(r->x, "continue");
    if (token.n && !continue_token_decode(token, &l->token_memory, &l->token)) {
        reply_error(r, 400, NULL, "invalid continue token: continue key is not valid");
        return false;
    }
    struct str version = http_param(r->x, "resourceVersion");
    if (!l->token.revision || !version.n || str_is(version, "0") || list_has_source_version(r))
        return true;
    reply_error(r, 400, NULL, "specifying resource version is not allowed when using continue");
    return false;
}

/* Kubernetes sends the whole list for resourceVersion=0. Only JSON is streamed, so other encodings keep their pages. */
static bool list_ignores_limit(struct request *r, const struct listing *l)
{
    bool streams = !r->form.yaml && (!r->form.protobuf || r->form.prefers_protobuf);
    return l->moment == LIST_ANY && !l->token.revision && streams && !list_has_source_version(r) &&
           !legacy_setting_is_enabled(r->api);
}

bool list_parse(struct request *r, struct listing *l)
{
    int64_t limit, timeout;
    if (!list_number(r, "limit", &limit) || !list_number(r, "timeoutSeconds", &timeout) ||
        !filter_parse(r, &l->filter) || !list_check(r) || !list_parse_page(r, l) ||
        !list_version(r, &l->revision))
        return false;
    l->limit = limit > 0 ? (uint64_t)limit : 0; /* 0 means no limit, as in Kubernetes. */
    l->moment = list_moment(r, l);
    if (list_ignores_limit(r, l)) l->limit = 0;
    if (l->moment != LIST_EXACT || !list_has_source_version(r)) return true;
    reply_error(r, 410, NULL, LIST_SOURCE_VERSION_MESSAGE);
    return false;
}
