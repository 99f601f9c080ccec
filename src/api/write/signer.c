#include "api/write/signer.h"

#include "api/auth/authorize.h"
#include "api/server/reply.h"
#include "api/write/prepare.h"
#include "base/mem.h"
#include "net/tls/csr.h"
#include "proto/codec/base64.h"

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

/* Verifies the PEM request. Validation uses no cryptography, so it has only checked that there is a PEM block. */
static bool signer_check_request(struct request *r, struct mp next, struct str pem)
{
    struct error err = {0};
    if (!csr_verify(pem, &err)) return true;
    mem_auto char *message = mem_printf("Invalid value: %s", err.text);
    reply_invalid_field(r, kind_csr->group, kind_csr->kind, mp_str(mp_path(next, "metadata.name")),
                        "FieldValueInvalid", "spec.request", message);
    return false;
}

bool signer_check_new(struct request *r, struct mp next)
{
    struct csr *csr = NULL;
    buf_auto struct buf pem = BUF_INIT;
    bool masters = false;
    if (r->route.kind != kind_csr || !base64_decode(mp_str(mp_path(next, "spec.request")), &pem))
        return true;
    if (!signer_check_request(r, next, buf_str(&pem))) return false;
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

bool signer_check(struct request *r, struct mp old, struct mp next)
{
    if (r->masters || !r->route.sub || !prepare_is_signing_request(r->route.kind)) return true;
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
