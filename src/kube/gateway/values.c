#include "kube/gateway/gateway.h"

#define UNSUPPORTED(text, subject) ((struct gateway_fault){"UnsupportedValue", (text), (subject)})

static const struct gateway_fault fine;

/* --- strings that become part of the proxy's configuration --- */

static bool is_token(struct str name)
{
    static const char others[] = "!#$%&*+-.^_`|~";
    for (size_t i = 0; i < name.n; i++) {
        char c = name.p[i];
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
        if (!plain && (!c || !strchr(others, c))) return false;
    }
    return name.n;
}

static bool is_line(struct str text)
{
    for (size_t i = 0; i < text.n; i++)
        if ((unsigned char)text.p[i] < ' ' || text.p[i] == 0x7f) return false;
    return true;
}

/* --- fields --- */

/* Rejects any field that is not in `known`, a space-separated list, so that fields from newer versions of the Gateway
 * API are not silently ignored. */
static struct gateway_fault check_fields(struct mp map, const char *known)
{
    mp_each(it, map) {
        struct str rest = str_of(known), word;
        bool found = false;
        while (!found && str_split(&rest, ' ', &word)) found = str_eq(word, it.key);
        if (!found) return UNSUPPORTED("unsupported field", it.key);
    }
    return fine;
}

static struct gateway_fault check_pairs(struct mp pairs)
{
    mp_each(it, pairs) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (mp_is(mp_get(it.value, "type"), "RegularExpression"))
            return UNSUPPORTED("regular expressions are not supported, for", name);
        if (!is_token(name))
            return UNSUPPORTED("this name has characters that cannot be used", name);
        if (!is_line(mp_str(mp_get(it.value, "value"))))
            return UNSUPPORTED("there are control characters in the value of", name);
    }
    return fine;
}

static struct gateway_fault check_match(struct mp match)
{
    struct mp path = mp_get(match, "path"), method = mp_get(match, "method");
    struct str value = mp_str(mp_get(path, "value"));
    struct gateway_fault fault = check_fields(match, "path headers queryParams method");
    if (fault.reason) return fault;
    if (mp_is(mp_get(path, "type"), "RegularExpression"))
        return UNSUPPORTED("paths must be of type Exact or PathPrefix, not the regular expression",
                           value);
    if (value.n && value.p[0] != '/')
        return UNSUPPORTED("paths must begin with a slash, unlike", value);
    if (method.type == MP_STR && !is_token(method.s))
        return UNSUPPORTED("unknown HTTP method", method.s);
    fault = check_pairs(mp_get(match, "headers"));
    return fault.reason ? fault : check_pairs(mp_get(match, "queryParams"));
}

/* --- filters --- */

static struct gateway_fault check_modifier(struct mp modifier)
{
    struct gateway_fault fault = check_fields(modifier, "set add remove");
    if (!fault.reason) fault = check_pairs(mp_get(modifier, "set"));
    if (!fault.reason) fault = check_pairs(mp_get(modifier, "add"));
    for (struct mp_iter it = mp_items(mp_get(modifier, "remove"));
         !fault.reason && mp_iter_next(&it);)
        if (!is_token(mp_str(it.value)))
            fault = UNSUPPORTED("this name has characters that cannot be used", mp_str(it.value));
    return fault;
}

/* Returns whether no match is an exact path. A filter can replace a path prefix only if the rule matches by prefix. */
static bool has_prefixes(struct mp matches)
{
    mp_each(it, matches)
        if (mp_is(mp_path(it.value, "path.type"), "Exact")) return false;
    return true;
}

static struct gateway_fault check_target(struct mp filter, struct mp matches, const char *known)
{
    struct gateway_fault fault = check_fields(filter, known);
    struct mp path = mp_get(filter, "path"), hostname = mp_get(filter, "hostname");
    struct mp prefix = mp_get(path, "replacePrefixMatch"), full = mp_get(path, "replaceFullPath");
    if (fault.reason) return fault;
    if (hostname.type == MP_STR && !hostname_is_valid(hostname.s))
        return UNSUPPORTED("invalid hostname", hostname.s);
    if (!is_line(mp_str(prefix)) || !is_line(mp_str(full)))
        return UNSUPPORTED("there are control characters in the path of a filter", STR(""));
    if (path.type == MP_MAP &&
        (mp_is(mp_get(path, "type"), "ReplacePrefixMatch") ? prefix : full).type != MP_STR)
        return UNSUPPORTED("a filter's path lacks the value of its type",
                           mp_str(mp_get(path, "type")));
    if (prefix.type == MP_STR && !has_prefixes(matches))
        return UNSUPPORTED("replacePrefixMatch needs matches of type PathPrefix only", STR(""));
    return fine;
}

static struct gateway_fault check_filter(struct mp filter, struct mp matches)
{
    struct mp type = mp_get(filter, "type");
    if (mp_is(type, "RequestHeaderModifier"))
        return check_modifier(mp_get(filter, "requestHeaderModifier"));
    if (mp_is(type, "ResponseHeaderModifier"))
        return check_modifier(mp_get(filter, "responseHeaderModifier"));
    if (mp_is(type, "RequestRedirect"))
        return check_target(mp_get(filter, "requestRedirect"), matches,
                            "scheme hostname path port statusCode");
    if (mp_is(type, "URLRewrite"))
        return check_target(mp_get(filter, "urlRewrite"), matches, "hostname path");
    return UNSUPPORTED("unsupported filter type", mp_str(type));
}

static unsigned count_of(struct mp filters, struct str type)
{
    unsigned n = 0;
    mp_each(it, filters) n += str_eq(mp_str(mp_get(it.value, "type")), type);
    return n;
}

static struct gateway_fault check_filters(struct mp filters, struct mp matches)
{
    struct gateway_fault fault = fine;
    if (count_of(filters, STR("RequestRedirect")) && count_of(filters, STR("URLRewrite")))
        return (struct gateway_fault){
            "IncompatibleFilters", "RequestRedirect and URLRewrite cannot be combined", {0}};
    for (struct mp_iter it = mp_items(filters); !fault.reason && mp_iter_next(&it);) {
        struct str type = mp_str(mp_get(it.value, "type"));
        fault = check_filter(it.value, matches);
        if (!fault.reason && count_of(filters, type) > 1)
            fault = (struct gateway_fault){"IncompatibleFilters",
                                           "a list of filters can have only one", type};
    }
    return fault;
}

/* --- rules --- */

int64_t gateway_duration_ms(struct str text)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{.name = "ms", .ms = 1},
                 {.name = "h", .ms = 3600 * 1000},
                 {.name = "m", .ms = 60 * 1000},
                 {.name = "s", .ms = 1000}};
    int64_t total = 0;
    if (!text.n) return -1;
    while (text.n) {
        int64_t number = 0;
        size_t digits = 0, unit = 0;
        for (; digits < text.n && digits <= 5 && text.p[digits] >= '0' && text.p[digits] <= '9';
             digits++)
            number = number * 10 + (text.p[digits] - '0');
        text = (struct str){text.p + digits, text.n - digits};
        while (unit < 4 && !str_starts(text, units[unit].name)) unit++;
        if (!digits || digits > 5 || unit == 4) return -1;
        total += number * units[unit].ms;
        size_t n = strlen(units[unit].name);
        text = (struct str){text.p + n, text.n - n};
    }
    return total;
}

static struct gateway_fault check_timeouts(struct mp timeouts)
{
    struct gateway_fault fault = check_fields(timeouts, "request backendRequest");
    for (struct mp_iter it = mp_items(timeouts); !fault.reason && mp_iter_next(&it);)
        if (gateway_duration_ms(mp_str(it.value)) < 0)
            fault = UNSUPPORTED("invalid duration", mp_str(it.value));
    return fault;
}

static struct gateway_fault check_rule(struct mp rule)
{
    struct mp matches = mp_get(rule, "matches"), backends = mp_get(rule, "backendRefs");
    struct gateway_fault fault = check_fields(rule, "name matches filters backendRefs timeouts");
    for (struct mp_iter it = mp_items(matches); !fault.reason && mp_iter_next(&it);)
        fault = check_match(it.value);
    if (!fault.reason) fault = check_filters(mp_get(rule, "filters"), matches);
    if (!fault.reason) fault = check_timeouts(mp_get(rule, "timeouts"));
    for (struct mp_iter it = mp_items(backends); !fault.reason && mp_iter_next(&it);) {
        fault = check_fields(it.value, "group kind name namespace port weight filters");
        if (!fault.reason) fault = check_filters(mp_get(it.value, "filters"), matches);
    }
    return fault;
}

struct gateway_fault route_check(struct mp route_spec)
{
    struct gateway_fault fault = check_fields(route_spec, "parentRefs hostnames rules");
    for (struct mp_iter it = mp_items(mp_get(route_spec, "hostnames"));
         !fault.reason && mp_iter_next(&it);)
        if (!hostname_is_valid(mp_str(it.value)))
            fault = UNSUPPORTED("invalid hostname", mp_str(it.value));
    for (struct mp_iter it = mp_items(mp_get(route_spec, "rules"));
         !fault.reason && mp_iter_next(&it);)
        fault = check_rule(it.value);
    return fault;
}
