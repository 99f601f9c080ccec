/* Validation rules for CertificateSigningRequests. An Approved, Denied or Failed condition cannot be removed once it is
 * set. */
#include "kube/validation/checker.h"

#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/object/condition.h"

/* Checks only that spec.request holds a PEM block of type CERTIFICATE REQUEST. The API server verifies the content of
 * the block (api/write/signer.c). */
check_fn check_signing_request;
void check_signing_request(struct checker *c, const struct check_scope *at)
{
    static const char begin[] = "-----BEGIN CERTIFICATE REQUEST-----";
    static const char end[] = "-----END CERTIFICATE REQUEST-----";
    buf_auto struct buf pem = BUF_INIT;
    struct mp request = check_get(at, "request");
    bool is_base64 = base64_decode(mp_str(request), &pem);
    const char *block = is_base64 ? memmem(pem.data, pem.len, "-----BEGIN ", 11) : NULL;
    size_t left = block ? pem.len - (size_t)(block - pem.data) : 0;
    if (left > sizeof begin && !memcmp(block, begin, sizeof begin - 1) &&
        memmem(block, left, end, sizeof end - 1))
        return;
    check_invalid_str(c, "request", mp_str(request), "PEM block type must be CERTIFICATE REQUEST");
}

static void check_condition_status(struct checker *c, unsigned i, struct mp condition, bool final)
{
    static const char *const yes[] = {"True", NULL}, *const any[] = {"False", "True", "Unknown",
                                                                     NULL};
    struct mp status = mp_get(condition, "status");
    mem_auto char *at = mem_printf("conditions[%u].status", i);
    if (check_empty(status))
        check_required(c, at, NULL);
    else if (!check_among(mp_str(status), final ? yes : any))
        check_unsupported(c, at, mp_str(status), final ? yes : any);
}

check_fn check_signing_status;
void check_signing_status(struct checker *c, const struct check_scope *at)
{
    static const char *const final[] = {"Approved", "Denied", "Failed", NULL};
    struct mp given = at->value;
    /* If Approved or Denied has been seen, this is the opposite of the one seen last. */
    const char *second = NULL;
    unsigned i = 0;
    for (struct mp_iter it = mp_items(mp_get(given, "conditions")); mp_iter_next(&it); i++) {
        struct str type = mp_str(mp_get(it.value, "type"));
        check_condition_status(c, i, it.value, check_among(type, final));
        const char *other = str_is(type, "Approved") ? "Denied"
                            : str_is(type, "Denied") ? "Approved"
                                                     : NULL;
        mem_auto char *where = mem_printf("conditions[%u].type", i);
        if (other && second && str_is(type, second))
            check_invalid_str(c, where, type,
                              "Approved and Denied conditions are mutually exclusive");
        if (other) second = other;
    }
    for (i = 0; final[i]; i++) {
        struct mp before = condition_find(mp_get(at->old, "conditions"), str_of(final[i]));
        struct mp now = condition_find(mp_get(given, "conditions"), str_of(final[i]));
        if (before.type == MP_END || now.type != MP_END) continue;
        mem_auto char *why =
            mem_printf("updates may not remove a condition of type \"%s\"", final[i]);
        check_forbidden(c, "conditions", why);
    }
}

/* Returns an error message, or NULL if the base64 value holds at least one PEM block and all its blocks are
 * certificates. */
static const char *certificate_wrong(struct mp certificate)
{
    static const char begin[] = "-----BEGIN ", wanted[] = "CERTIFICATE-----";
    buf_auto struct buf pem = BUF_INIT;
    const char *wrong = "must contain at least one CERTIFICATE PEM block", *block;
    if (!base64_decode(mp_str(certificate), &pem) || !pem.len) return wrong;
    struct str rest = buf_str(&pem);
    while ((block = memmem(rest.p, rest.n, begin, strlen(begin)))) {
        const char *type = block + strlen(begin);
        rest = (struct str){type, (size_t)(rest.p + rest.n - type)};
        if (!str_starts(rest, wanted)) return "only CERTIFICATE PEM blocks are allowed";
        wrong = NULL;
    }
    return wrong;
}

/* Checks a write to the status subresource. A certificate cannot be changed once it is issued. Approval and denial have
 * a separate subresource with separate permissions, so a signer must not add those conditions through the status. */
check_fn check_signing_roles;
void check_signing_roles(struct checker *c, const struct check_scope *at)
{
    static const char *const decisions[] = {"Approved", "Denied"};
    struct mp certificate = check_get(at, "certificate"), before = mp_get(at->old, "certificate");
    if (!c->subresource || strcmp(c->subresource, "status") != 0) return;
    for (size_t i = 0; i < COUNT_OF(decisions); i++) {
        struct str type = str_of(decisions[i]);
        if (condition_find(check_get(at, "conditions"), type).type == MP_END ||
            condition_find(mp_get(at->old, "conditions"), type).type != MP_END)
            continue;
        mem_auto char *why =
            mem_printf("updates may not add a condition of type \"%s\"", decisions[i]);
        check_forbidden(c, "conditions", why);
    }
    if (str_eq(mp_str(certificate), mp_str(before))) return;
    const char *wrong = check_empty(certificate) ? NULL : certificate_wrong(certificate);
    if (wrong) check_invalid_str(c, "certificate", STR("<certificate data>"), wrong);
    if (!check_empty(before))
        check_forbidden(c, "certificate", "updates may not modify existing certificate content");
}

check_fn check_legacy_signer;
void check_legacy_signer(struct checker *c, const struct check_scope *at)
{
    if (!c->beta && mp_is(at->value, "kubernetes.io/legacy-unknown"))
        check_invalid(c, "signerName", at->value,
                      "the legacy signerName is not allowed via this API version");
}
