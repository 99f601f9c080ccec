#include "kube/crd/conditions.h"

#include "proto/codec/base64.h"
#include "proto/schema/causes.h"

static bool is_protected(struct str group)
{
    return str_ends(group, ".k8s.io") || str_ends(group, ".kubernetes.io") ||
           str_is(group, "k8s.io") || str_is(group, "kubernetes.io");
}

static enum crd_approval classify(struct str given)
{
    if (!given.n) return CRD_APPROVAL_MISSING;
    if (str_starts(given, "unapproved")) return CRD_APPROVAL_BYPASSED;
    const char *separator = memmem(given.p, given.n, "://", 3);
    bool is_url = separator && separator > given.p && separator + 3 < given.p + given.n;
    return is_url ? CRD_APPROVAL_GIVEN : CRD_APPROVAL_INVALID;
}

enum crd_approval crd_approval_of(struct str group, struct mp annotations, struct buf *why)
{
    if (!is_protected(group)) return CRD_APPROVAL_UNNEEDED;
    struct str given = mp_str(mp_get(annotations, CRD_APPROVAL_ANNOTATION));
    enum crd_approval approval = classify(given);
    if (!why) return approval;
    if (approval == CRD_APPROVAL_GIVEN) {
        buf_printf(why, "approved in %.*s", STR_ARGS(given));
    } else if (approval == CRD_APPROVAL_BYPASSED) {
        buf_puts(why, "not approved: ");
        causes_put_text(given, why);
    } else {
        buf_printf(why,
                   "protected groups must have approval annotation \"" CRD_APPROVAL_ANNOTATION
                   "\"%s, see https://github.com/kubernetes/enhancements/pull/1111",
                   given.n ? " with either a URL or a reason starting with \"unapproved\"" : "");
    }
    return approval;
}

bool crd_has_invalid_ca(struct mp spec)
{
    static const char begin[] = "-----BEGIN CERTIFICATE-----";
    buf_auto struct buf pem = BUF_INIT;
    struct str bundle = mp_str(mp_path(spec, "conversion.webhook.clientConfig.caBundle"));
    if (!bundle.n) return false;
    return !base64_decode(bundle, &pem) || !pem.len ||
           !memmem(pem.data, pem.len, begin, sizeof begin - 1);
}
