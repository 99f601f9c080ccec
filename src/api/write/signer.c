#include "api/write/signer.h"

#include "api/auth/authorize.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "net/tls/csr.h"
#include "net/tls/pod_certificate.h"
#include "net/tls/trust_bundle.h"
#include "proto/codec/base64.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

/* Returns whether the user has the verb on this signer, such as "example.com/x", or on the wildcard for its domain. */
static bool may(struct request *r, const char *verb, struct str signer)
{
    buf_auto struct buf all = BUF_INIT;
    struct str rest = signer, domain = {0};
    str_split(&rest, '/', &domain);
    buf_printf(&all, "%.*s/*", STR_ARGS(domain));
    const struct str names[] = {signer, {all.data, all.len}};
    struct request_user u;
    bool allowed = false;
    request_user_init(&u, r);
    for (unsigned i = 0; i < 2 && !allowed; i++)
        allowed = authorizer_decide(r->api->authorizer, &u.user,
                                    &(struct rbac_access){.verb = str_of(verb),
                                                          .group = STR("certificates.k8s.io"),
                                                          .resource = STR("signers"),
                                                          .name = names[i]},
                                    NULL) == ACCESS_ALLOWED;
    request_user_free(&u);
    return allowed;
}

/* Sends an error response, and returns false. The value is omitted, because it may be a misplaced private key. */
static bool signer_refuse_field(struct request *r, struct mp next, const char *field,
                                const char *why)
{
    mem_auto char *message = mem_printf("Invalid value: %s", why);
    reply_invalid_field(r, r->route.kind->group, r->route.kind->kind,
                        mp_str(mp_path(next, "metadata.name")), "FieldValueInvalid", field,
                        message);
    return false;
}

/* --- ClusterTrustBundles --- */

/* The garbage collector and storage migration update bundles without a permission on their signers. */
static bool signer_changes_bundle(struct mp old, struct mp next)
{
    static const char *const paths[] = {"spec", "metadata.labels", "metadata.annotations"};
    for (size_t i = 0; i < COUNT_OF(paths); i++)
        if (!mp_same(mp_path(old, paths[i]), mp_path(next, paths[i]))) return true;
    return false;
}

static bool signer_check_bundle(struct request *r, struct mp old, struct mp next)
{
    struct str signer = mp_str(mp_path(next, "spec.signerName"));
    struct mp anchors = mp_path(next, "spec.trustBundle");
    struct error err = {0};
    if (signer.n && !r->masters && signer_changes_bundle(old, next) && !may(r, "attest", signer)) {
        mem_auto char *why =
            mem_printf("user not permitted to attest for signerName \"%.*s\"", STR_ARGS(signer));
        authorize_refuse(r, mp_str(mp_path(next, "metadata.name")), why);
        return false;
    }
    if (old.type != MP_END && mp_same(anchors, mp_path(old, "spec.trustBundle"))) return true;
    return !trust_bundle_check(mp_str(anchors), &err) ||
           signer_refuse_field(r, next, "spec.trustBundle", err.text);
}

/* --- PodCertificateRequests --- */

static struct str signer_read_stub(struct mp request, struct buf *stub)
{
    return base64_decode(mp_str(mp_path(request, "spec.stubPKCS10Request")), stub) ? buf_str(stub)
                                                                                   : STR("");
}

static bool signer_check_stub(struct request *r, struct mp next)
{
    buf_auto struct buf stub = BUF_INIT;
    struct error err = {0};
    return !pod_certificate_check_stub(signer_read_stub(next, &stub), &err) ||
           signer_refuse_field(r, next, "spec.stubPKCS10Request", err.text);
}

/* Validation has compared the times in the status with each other, so it remains to compare them with the chain. */
static bool signer_check_chain(struct request *r, struct mp next)
{
    enum { SKEW_S = 300 };
    buf_auto struct buf stub = BUF_INIT;
    struct mp status = mp_get(next, "status");
    struct certificate_validity leaf;
    struct error err = {0};
    if (pod_certificate_check_chain(mp_str(mp_get(status, "certificateChain")),
                                    signer_read_stub(next, &stub), &leaf, &err))
        return signer_refuse_field(r, next, "status.certificateChain", err.text);
    if (time_parse_s(mp_str(mp_get(status, "notBefore"))) != leaf.not_before_s)
        return signer_refuse_field(
            r, next, "status.notBefore",
            "must be set to the NotBefore time encoded in the leaf certificate");
    if (llabs(leaf.not_before_s - gate_wall_s(r->api->options.gate)) >= SKEW_S)
        return signer_refuse_field(r, next, "status.notBefore",
                                   "must be set to within 5 minutes of the masters' current time");
    return time_parse_s(mp_str(mp_get(status, "notAfter"))) == leaf.not_after_s ||
           signer_refuse_field(r, next, "status.notAfter",
                               "must be set to the NotAfter time encoded in the leaf certificate");
}

static bool signer_check_decision(struct request *r, struct mp old, struct mp next)
{
    struct mp status = mp_get(next, "status");
    struct str signer = mp_str(mp_path(old, "spec.signerName"));
    if (mp_same(mp_get(old, "status"), status)) return true;
    if (!r->masters && !may(r, "sign", signer)) {
        struct request_user u;
        request_user_init(&u, r);
        mem_auto char *why =
            mem_printf("Forbidden: User \"%.*s\" is not permitted to \"sign\" for signer \"%.*s\"",
                       STR_ARGS(u.user.name), STR_ARGS(signer));
        request_user_free(&u);
        reply_invalid_field(r, r->route.kind->group, r->route.kind->kind, r->route.name,
                            "FieldValueForbidden", "spec.signerName", why);
        return false;
    }
    return condition_find(mp_get(status, "conditions"), STR("Issued")).type == MP_END ||
           signer_check_chain(r, next);
}

/* --- CertificateSigningRequests --- */

/* Verifies the PEM request. Validation uses no cryptography, so it has only checked that there is a PEM block. */
static bool signer_check_request(struct request *r, struct mp next)
{
    struct csr *csr = NULL;
    buf_auto struct buf pem = BUF_INIT;
    struct error err = {0};
    bool masters = false;
    if (!base64_decode(mp_str(mp_path(next, "spec.request")), &pem)) return true;
    if (csr_verify(buf_str(&pem), &err))
        return signer_refuse_field(r, next, "spec.request", err.text);
    /* An unreadable request is never signed. */
    if (!mp_is(mp_path(next, "spec.signerName"), "kubernetes.io/kube-apiserver-client") ||
        csr_read(buf_str(&pem), &csr, NULL))
        return true;
    const struct tls_peer *subject = &csr_info(csr)->subject;
    for (unsigned i = 0; i < subject->organization_count; i++)
        masters |= strcmp(subject->organizations[i], "system:masters") == 0;
    csr_free(csr);
    if (masters)
        authorize_refuse(r, mp_str(mp_path(next, "metadata.name")),
                         "use of kubernetes.io/kube-apiserver-client signer with system:masters "
                         "group is not allowed");
    return !masters;
}

static bool signer_check_approval(struct request *r, struct mp old, struct mp next)
{
    if (r->masters || !r->route.sub) return true;
    const char *verb = strcmp(r->route.sub->name, "approval") == 0 ? "approve" : "sign";
    struct mp was = mp_get(old, "status"), is = mp_get(next, "status");
    bool signs = !mp_same(mp_get(was, "certificate"), mp_get(is, "certificate")) ||
                 !mp_same(mp_get(was, "conditions"), mp_get(is, "conditions"));
    struct str signer = mp_str(mp_path(old, "spec.signerName"));
    if ((*verb == 's' && !signs) || may(r, verb, signer)) return true;
    buf_auto struct buf why = BUF_INIT;
    buf_printf(&why, "user not permitted to %s requests with signerName \"%.*s\"", verb,
               STR_ARGS(signer));
    authorize_refuse(r, r->route.name, why.data);
    return false;
}

bool signer_check(struct request *r, struct mp old, struct mp next)
{
    const struct kind *kind = r->route.kind;
    bool is_new = old.type == MP_END;
    if (kind == kind_trustbundle) return signer_check_bundle(r, old, next);
    if (kind == kind_podcertificate)
        return is_new ? signer_check_stub(r, next) : signer_check_decision(r, old, next);
    if (kind == kind_csr)
        return is_new ? signer_check_request(r, next) : signer_check_approval(r, old, next);
    return true;
}
