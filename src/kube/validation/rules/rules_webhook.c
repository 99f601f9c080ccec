/* Validation rules for admission webhooks and for the conversion webhooks of CRDs. */
#include "kube/validation/checker.h"

#include "base/map.h"
#include "base/mem.h"
#include "kube/validation/webhook_url.h"

#include <ctype.h>

/* v1beta1 also allows the sideEffects values Some and Unknown. */
check_fn check_webhook_side_effects;
void check_webhook_side_effects(struct checker *c, const struct check_scope *at)
{
    static const char *const stable[] = {"None", "NoneOnDryRun", NULL};
    static const char *const beta[] = {"None", "NoneOnDryRun", "Some", "Unknown", NULL};
    const char *const *choices = c->beta ? beta : stable;
    if (at->value.type == MP_END)
        check_required(c, "sideEffects", "must specify one of None, NoneOnDryRun");
    else if (!check_among(mp_str(at->value), choices))
        check_unsupported(c, "sideEffects", mp_str(at->value), choices);
}

static void webhook_versions(struct checker *c, const char *field, struct mp list)
{
    struct map seen = {0};
    unsigned i = 0;
    bool known = false;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); i++) {
        struct str version = mp_str(it.value);
        const char *wrong = name_check_dns_1035(version);
        if (!wrong && map_put(&seen, version.p, version.n, &seen)) wrong = "duplicate version";
        known |= mp_is(it.value, "v1") || mp_is(it.value, "v1beta1");
        if (!wrong) continue;
        mem_auto char *sub = mem_printf("%s[%u]", field, i);
        check_invalid(c, sub, it.value, wrong);
    }
    map_free(&seen);
    if (i && !known) check_invalid(c, field, list, "must include at least one of v1, v1beta1");
}

check_fn check_webhook_review_versions;
void check_webhook_review_versions(struct checker *c, const struct check_scope *at)
{
    webhook_versions(c, "admissionReviewVersions", at->value);
}

check_fn check_conversion_review_versions;
void check_conversion_review_versions(struct checker *c, const struct check_scope *at)
{
    webhook_versions(c, "conversionReviewVersions", at->value);
}

/* Webhook names must be unique, except in v1beta1. */
check_fn check_webhook_names;
void check_webhook_names(struct checker *c, const struct check_scope *at)
{
    if (!c->beta) check_unique(c, "webhooks", at->value, "name");
}

check_fn check_webhook_service_path;
void check_webhook_service_path(struct checker *c, const struct check_scope *at)
{
    struct str path = mp_str(at->value), segment;
    unsigned i = 0;
    if (!path.n || str_is(path, "/")) return;
    if (path.p[0] != '/') check_invalid(c, "path", at->value, "must start with a '/'");
    path = (struct str){path.p + 1, path.n - 1};
    if (path.n > 1 && path.p[path.n - 1] == '/') path.n--;
    for (; str_split(&path, '/', &segment); i++) {
        const char *wrong = segment.n ? name_check_dns_subdomain(segment) : " may not be empty";
        if (!wrong) continue;
        mem_auto char *why = mem_printf("segment[%u]%s%s", i, segment.n ? ": " : "", wrong);
        check_invalid(c, "path", at->value, why);
    }
}

#define URL_FORM "; desired format: https://host[/path]"
/* Returns why Go cannot parse a URL with this host and path, or NULL if it can. */
static const char *url_syntax_error(struct str host, struct str path)
{
    const char *end = host.p + host.n, *bracket = host.n ? memchr(host.p, ']', host.n) : NULL;
    const char *colon = host.n ? memrchr(host.p, ':', host.n) : NULL;
    if (host.n && memchr(host.p, ' ', host.n)) return "the host name has a space";
    if (str_starts(host, "[") && !bracket) return "missing ']' in host";
    if (colon && (!bracket || colon > bracket))
        for (const char *p = colon + 1; p < end; p++)
            if (!isdigit((unsigned char)*p)) return "the port is not a number";
    for (size_t i = 0; i < path.n; i++)
        if (path.p[i] == '%' && (i + 2 >= path.n || !isxdigit((unsigned char)path.p[i + 1]) ||
                                 !isxdigit((unsigned char)path.p[i + 2])))
            return "'%' must be followed by two hexadecimal digits";
    return NULL;
}

static void webhook_url(struct checker *c, struct mp url)
{
    struct webhook_url parts;
    if (!webhook_url_split(mp_str(url), &parts))
        check_invalid(c, "url", url, "'https' is the only allowed URL scheme" URL_FORM);
    const char *wrong = url_syntax_error(parts.host, parts.path);
    if (!parts.host.n) {
        check_invalid_str(c, "url", STR(""), "host must be specified" URL_FORM);
    } else if (memchr(parts.host.p, '@', parts.host.n)) {
        check_invalid_str(c, "url", STR(""), "user information is not permitted in the URL");
    } else if (wrong) {
        mem_auto char *why = mem_printf("url must be a valid URL: %s" URL_FORM, wrong);
        check_required(c, "url", why);
    }
    if (parts.fragment.n) check_invalid(c, "url", url, "fragments are not permitted in the URL");
    if (parts.query.n)
        check_invalid(c, "url", url, "query parameters are not permitted in the URL");
}

check_fn check_webhook_client;
void check_webhook_client(struct checker *c, const struct check_scope *at)
{
    struct mp url = check_get(at, "url");
    bool service = check_get(at, "service").type != MP_END;
    if ((url.type != MP_END) == service)
        check_required(c, "", "exactly one of url or service is required");
    else if (!service)
        webhook_url(c, url);
}

static void rule_covered(struct checker *c, unsigned i, struct mp entry, struct str resource,
                         struct str subresource)
{
    mem_auto char *sub = mem_printf("resources[%u]", i);
    mem_auto char *why = mem_printf("if '%.*s/%.*s' is present, must not specify %.*s",
                                    STR_ARGS(resource), STR_ARGS(subresource), STR_ARGS(entry.s));
    check_invalid(c, sub, entry, why);
}

/* A rule must not list a resource after a wildcard that already covers it. As in Kubernetes, only the last entry
 * without a subresource is checked for a conflict with "*". */
check_fn check_rule_resources;
void check_rule_resources(struct checker *c, const struct check_scope *at)
{
    struct map all_parts_of = {0}, parts_of_all = {0};
    bool plain = false;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct str part = mp_str(it.value), resource = {0};
        if (!part.n || !str_split(&part, '/', &resource)) continue;
        if (!part.p) {
            plain = !str_is(resource, "*");
            continue;
        }
        if (map_get(&all_parts_of, resource.p, resource.n))
            rule_covered(c, i, it.value, resource, STR("*"));
        if (map_get(&parts_of_all, part.p, part.n)) rule_covered(c, i, it.value, STR("*"), part);
        if (str_is(part, "*")) map_put(&all_parts_of, resource.p, resource.n, c);
        if (str_is(resource, "*")) map_put(&parts_of_all, part.p, part.n, c);
    }
    map_free(&all_parts_of);
    map_free(&parts_of_all);
    if (at->value.count > 1 && mp_list_has(at->value, STR("*/*")))
        check_invalid(c, "resources", at->value,
                      "if '*/*' is present, must not specify other resources");
    if (plain && mp_list_has(at->value, STR("*")))
        check_invalid(c, "resources", at->value,
                      "if '*' is present, must not specify other resources without subresources");
}
