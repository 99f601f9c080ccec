/* Validation rules for ClusterTrustBundles and PodCertificateRequests. Validation uses no cryptography, so the API
 * server checks their certificates and keys afterwards (api/write/signer.c). */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

#include <ctype.h>

enum { HOUR_S = 3600, DAY_S = 24 * HOUR_S, REFRESH_MARGIN_S = 600, ANNOTATIONS_BYTES = 256 * 1024 };

/* The name of a signer's bundle starts with the signer, so that permissions on signers cannot be used to take the name
 * of another signer's bundle. */
check_fn check_trust_bundle_name;
void check_trust_bundle_name(struct checker *c, const struct check_scope *at)
{
    struct str name = check_object_name(at), rest = name;
    struct str signer = mp_str(mp_get(check_get(at, "spec"), "signerName"));
    mem_auto char *prefix = mem_printf("%.*s%s", STR_ARGS(signer), signer.n ? ":" : "");
    for (char *slash = prefix; (slash = strchr(slash, '/'));) *slash = ':';
    mem_auto char *lacks_prefix =
        mem_printf("ClusterTrustBundle for signerName %.*s must be named with prefix %s",
                   STR_ARGS(signer), prefix);
    if (!name.n) return;
    const char *wrong = NULL;
    if (!str_starts(name, prefix)) {
        wrong = lacks_prefix;
    } else if (!signer.n && memchr(name.p, ':', name.n)) {
        wrong = "ClusterTrustBundle without signer name must not have \":\" in its name";
    } else {
        rest.p += strlen(prefix), rest.n -= strlen(prefix);
        wrong = name_check_dns_subdomain(rest);
    }
    if (wrong) check_invalid_str(c, "metadata.name", name, wrong);
}

int64_t pod_certificate_longest_s(struct str signer)
{
    struct str domain = {0};
    str_split(&signer, '/', &domain);
    return str_is(domain, "kubernetes.io") || str_ends(domain, ".kubernetes.io") ? DAY_S
                                                                                 : 91 * DAY_S;
}

void check_signer_annotations(struct checker *c, const char *sub, struct mp annotations)
{
    size_t total = 0;
    mp_each(it, annotations) {
        mem_auto char *lower = mem_printf("%.*s", STR_ARGS(it.key));
        for (char *p = lower; *p; p++) *p = (char)tolower((unsigned char)*p);
        const char *wrong = strchr(lower, '/')
                                ? name_check_qualified(str_of(lower))
                                : "must be a domain-prefixed key (such as \"acme.io/foo\")";
        if (wrong) check_invalid_str(c, sub, it.key, wrong);
        total += it.key.n + mp_str(it.value).n;
    }
    check_max_length(c, sub, total, ANNOTATIONS_BYTES);
}

check_fn check_pod_certificate_request;
void check_pod_certificate_request(struct checker *c, const struct check_scope *at)
{
    struct mp seconds = check_get(at, "maxExpirationSeconds");
    int64_t longest_s = pod_certificate_longest_s(mp_str(check_get(at, "signerName")));
    mem_auto char *range = mem_printf("must be in the range [%d, %d]", HOUR_S, (int)longest_s);
    if (mp_i64(seconds, 0) < HOUR_S || mp_i64(seconds, 0) > longest_s)
        check_invalid(c, "maxExpirationSeconds", seconds, range);
    check_signer_annotations(c, "unverifiedUserAnnotations",
                             check_get(at, "unverifiedUserAnnotations"));
}

/* Returns whether the conditions are valid. */
static bool check_decision(struct checker *c, struct mp conditions)
{
    static const char *const decisions[] = {"Issued", "Denied", "Failed", NULL};
    static const char *const yes[] = {"True", NULL};
    size_t errors = c->causes->count;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(conditions); mp_iter_next(&it); i++) {
        struct str type = mp_str(mp_get(it.value, "type"));
        struct str status = mp_str(mp_get(it.value, "status"));
        mem_auto char *type_at = mem_printf("conditions[%u].type", i);
        mem_auto char *status_at = mem_printf("conditions[%u].status", i);
        if (!check_among(type, decisions))
            check_unsupported(c, type_at, type, decisions);
        else if (i)
            check_invalid_str(c, type_at, type,
                              "There may be at most one condition with type \"Issued\", "
                              "\"Denied\", or \"Failed\"");
        if (!check_among(status, yes)) check_unsupported(c, status_at, status, yes);
    }
    return c->causes->count == errors;
}

static void check_issued_times(struct checker *c, const struct check_scope *at)
{
    static const char consistent[] = "must be present and consistent with the issued certificate";
    struct mp from = check_get(at, "notBefore"), until = check_get(at, "notAfter");
    struct mp refresh = check_get(at, "beginRefreshAt");
    if (check_empty(from)) check_required(c, "notBefore", consistent);
    if (check_empty(until)) check_required(c, "notAfter", consistent);
    if (check_empty(refresh))
        check_required(c, "beginRefreshAt",
                       "must be present and in the range [notbefore+10min, notafter-10min]");
    if (check_empty(from) || check_empty(until) || check_empty(refresh)) return;
    int64_t from_s = time_parse_s(mp_str(from)), until_s = time_parse_s(mp_str(until));
    int64_t refresh_s = time_parse_s(mp_str(refresh));
    int64_t longest_s = mp_i64(mp_path(c->root, "spec.maxExpirationSeconds"), 0);
    mem_auto char *too_long = mem_printf(
        "leaf certificate lifetime must be <= spec.maxExpirationSeconds (%d)", (int)longest_s);
    if (until_s - from_s < HOUR_S)
        check_invalid(c, "notAfter", until, "leaf certificate lifetime must be >= 1 hour");
    else if (until_s - from_s > longest_s)
        check_invalid(c, "notAfter", until, too_long);
    else if (refresh_s < from_s + REFRESH_MARGIN_S)
        check_invalid(c, "beginRefreshAt", refresh,
                      "must be at least 10 minutes after status.notBefore");
    else if (refresh_s > until_s - REFRESH_MARGIN_S)
        check_invalid(c, "beginRefreshAt", refresh,
                      "must be at least 10 minutes before status.notAfter");
}

static bool has_certificate_fields(struct mp status)
{
    mp_each(it, status)
        if (!str_is(it.key, "conditions") && !check_empty(it.value)) return true;
    return false;
}

/* A signer decides once, and sets all fields in that one write. */
check_fn check_pod_certificate_status;
void check_pod_certificate_status(struct checker *c, const struct check_scope *at)
{
    struct mp conditions = check_get(at, "conditions");
    if (!check_writes_status(c) || mp_same(at->object, at->old) || !check_decision(c, conditions))
        return;
    const char *wrong = NULL;
    if (mp_get(at->old, "conditions").count)
        wrong = "immutable after PodCertificateRequest is issued, denied, or failed";
    else if (condition_find(conditions, STR("Issued")).type != MP_END)
        check_issued_times(c, at);
    else if (has_certificate_fields(at->object))
        wrong = conditions.count ? "non-condition status fields must be empty when denying or "
                                   "failing the PodCertificateRequest"
                                 : "status is immutable unless transitioning to \"Issued\", "
                                   "\"Denied\", or \"Failed\"";
    if (wrong) check_add(c, "FieldValueInvalid", "", "Invalid value: %s", wrong);
}
