#include "master/process/certificate_issuer.h"

#include "base/mem.h"
#include "net/tls/csr.h"
#include "proto/codec/base64.h"

enum { YEAR_S = 365 * 24 * 3600, SHORTEST_S = 600 };

/* --- what is asked for --- */

static bool in_group(const struct csr_facts *f, const char *group)
{
    for (unsigned i = 0; i < f->subject.organization_count; i++)
        if (strcmp(f->subject.organizations[i], group) == 0) return true;
    return false;
}

static const char *client_objection(const struct csr_facts *f)
{
    return in_group(f, "system:masters") ? "the organization system:masters is not allowed" : NULL;
}

static const char *node_objection(const struct csr_facts *f)
{
    if (f->subject.organization_count != 1 || !in_group(f, "system:nodes"))
        return "subject organization is not system:nodes";
    if (!str_starts(str_of(f->subject.common_name), "system:node:"))
        return "subject common name does not begin with system:node:";
    return f->others ? "subjectAltNames other than DNS names and IP addresses are not allowed"
                     : NULL;
}

static const char *kubelet_client_objection(const struct csr_facts *f)
{
    const char *why = node_objection(f);
    if (why) return why;
    return f->dns_names || f->ip_addresses ? "subjectAltNames are not allowed" : NULL;
}

static const char *kubelet_serving_objection(const struct csr_facts *f)
{
    const char *why = node_objection(f);
    if (why) return why;
    return f->dns_names || f->ip_addresses ? NULL : "DNS or IP subjectAltName is required";
}

static const struct signer {
    const char *name, *usage; /* of its certificates */
    bool server;
    const char *(*objection)(const struct csr_facts *f); /* to a request; NULL: there is none */
} signers[] = {
    {"kubernetes.io/kube-apiserver-client", "client auth", false, client_objection},
    {"kubernetes.io/kube-apiserver-client-kubelet", "client auth", false, kubelet_client_objection},
    {"kubernetes.io/kubelet-serving", "server auth", true, kubelet_serving_objection},
};

static const struct signer *find_signer(struct str name)
{
    for (size_t i = 0; i < COUNT_OF(signers); i++)
        if (str_is(name, signers[i].name)) return &signers[i];
    return NULL;
}

/* spec.usages: the signer's own, and what the key itself may do. */
static int read_usages(const struct signer *s, struct mp usages, struct csr_grant *out,
                       struct error *err)
{
    bool own = false;
    for (struct mp_iter it = mp_items(usages); mp_iter_next(&it);) {
        struct str usage = mp_str(it.value);
        if (str_is(usage, s->usage))
            own = true;
        else if (str_is(usage, "key encipherment"))
            out->enciphers = true;
        else if (!str_is(usage, "digital signature"))
            return error_set(err, E_INVALID, "the usage \"%.*s\" is not allowed", STR_ARGS(usage));
    }
    return own ? 0 : error_set(err, E_INVALID, "the usage \"%s\" is required", s->usage);
}

static int64_t read_duration(struct mp spec)
{
    int64_t wanted = mp_i64(mp_get(spec, "expirationSeconds"), YEAR_S);
    return wanted < SHORTEST_S ? SHORTEST_S : wanted > YEAR_S ? YEAR_S : wanted;
}

/* --- the issuer --- */

static bool has_signer(const struct certificate_issuer *i, struct str signer)
{
    (void)i;
    return find_signer(signer) != NULL;
}

static int issue(const struct certificate_issuer *i, struct mp spec, struct buf *pem,
                 struct error *err)
{
    const struct master_certificate_issuer *m =
        container_of(i, struct master_certificate_issuer, base);
    const struct signer *s = find_signer(mp_str(mp_get(spec, "signerName")));
    struct csr_grant grant = {.server = s->server, .valid_s = read_duration(spec)};
    buf_auto struct buf request = BUF_INIT;
    struct csr *csr = NULL;
    base64_decode(mp_str(mp_get(spec, "request")), &request);
    int rc = read_usages(s, mp_get(spec, "usages"), &grant, err);
    if (!rc) rc = csr_read(buf_str(&request), &csr, err);
    const char *objection = rc ? NULL : s->objection(csr_facts(csr));
    if (objection) rc = error_set(err, E_INVALID, "%s", objection);
    if (!rc) rc = csr_sign(m->ca, csr, &grant, pem, err);
    csr_free(csr);
    return rc;
}

int master_certificate_issuer_open(struct master_certificate_issuer *m, const char *ca_file,
                                   const char *ca_key_file, struct error *err)
{
    *m = (struct master_certificate_issuer){.base = {has_signer, issue}};
    return csr_ca_load(&m->ca, ca_file, ca_key_file, err);
}
