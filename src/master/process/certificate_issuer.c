#include "master/process/certificate_issuer.h"

#include "actors/objects/world/node_revocation.h"
#include "api/auth/roles/rbac.h"
#include "base/mem.h"
#include "net/tls/csr.h"
#include "net/tls/node_client.h"
#include "proto/codec/base64.h"
#include "proto/node/join_token.h"

enum { YEAR_S = 365 * 24 * 3600, SHORTEST_S = 600 };

/* --- validating a request --- */

static bool in_group(const struct csr_info *f, const char *group)
{
    for (unsigned i = 0; i < f->subject.organization_count; i++)
        if (strcmp(f->subject.organizations[i], group) == 0) return true;
    return false;
}

static const char *client_objection(const struct csr_info *f)
{
    /* The Raft port knows a master by this name alone. */
    if (str_starts(str_of(f->subject.common_name), "logship-master-"))
        return "common names that begin with logship-master- are reserved for masters";
    if (str_starts(str_of(f->subject.common_name), NODE_CLIENT_PREFIX))
        return "common names that begin with " NODE_CLIENT_PREFIX " are reserved for masters";
    return in_group(f, "system:masters") ? "the organization system:masters is not allowed" : NULL;
}

static const char *node_objection(const struct csr_info *f)
{
    if (f->subject.organization_count != 1 || !in_group(f, "system:nodes"))
        return "subject organization is not system:nodes";
    if (!str_starts(str_of(f->subject.common_name), "system:node:"))
        return "subject common name does not begin with system:node:";
    return f->others ? "subjectAltNames other than DNS names and IP addresses are not allowed"
                     : NULL;
}

static const char *kubelet_client_objection(const struct csr_info *f)
{
    const char *why = node_objection(f);
    if (why) return why;
    return f->dns_names || f->ip_addresses ? "subjectAltNames are not allowed" : NULL;
}

static const char *kubelet_serving_objection(const struct csr_info *f)
{
    const char *why = node_objection(f);
    if (why) return why;
    return f->dns_names || f->ip_addresses ? NULL : "DNS or IP subjectAltName is required";
}

static const struct signer {
    /* The signer's name, and the usage that its certificates must have. */
    const char *name, *usage;
    bool server;
    /* Returns the reason for rejecting a request, or NULL if it is acceptable. */
    const char *(*objection)(const struct csr_info *f);
} signers[] = {
    {.name = "kubernetes.io/kube-apiserver-client",
     .usage = "client auth",
     .objection = client_objection},
    {.name = KUBELET_CLIENT_SIGNER, .usage = "client auth", .objection = kubelet_client_objection},
    {.name = KUBELET_SERVING_SIGNER,
     .usage = "server auth",
     .server = true,
     .objection = kubelet_serving_objection},
};

static const struct signer *find_signer(struct str name)
{
    for (size_t i = 0; i < COUNT_OF(signers); i++)
        if (str_is(name, signers[i].name)) return &signers[i];
    return NULL;
}

/* Checks spec.usages. It must contain the signer's own usage, and may otherwise contain only "digital signature" and
 * "key encipherment". */
static int read_usages(const struct signer *s, struct mp usages, struct csr_grant *out,
                       struct error *err)
{
    bool own = false;
    mp_each(it, usages) {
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
    return container_of(i, struct master_certificate_issuer, base)->ca && find_signer(signer);
}

/* Parses the request in a CertificateSigningRequest's spec and checks it against its signer's rules. The caller frees
 * *csr, even after a failure. */
static int read_request(struct mp spec, struct csr **csr, struct csr_grant *grant,
                        struct error *err)
{
    const struct signer *s = find_signer(mp_str(mp_get(spec, "signerName")));
    buf_auto struct buf request = BUF_INIT;
    *grant = (struct csr_grant){.server = s->server, .valid_s = read_duration(spec)};
    if (!base64_decode(mp_str(mp_get(spec, "request")), &request))
        return error_set(err, E_INVALID, "spec.request is not valid base64");
    int rc = read_usages(s, mp_get(spec, "usages"), grant, err);
    if (!rc) rc = csr_read(buf_str(&request), csr, err);
    const char *objection = rc ? NULL : s->objection(csr_info(*csr));
    return objection ? error_set(err, E_INVALID, "%s", objection) : rc;
}

/* A node could otherwise outlive its revocation, by always having a request for a new certificate on the way. */
static int grant_epoch(struct world *w, const struct object *request, const struct csr_info *f,
                       struct csr_grant *grant, struct error *err)
{
    const char *user = f->subject.common_name;
    if (!str_starts(str_of(user), NODE_USER_PREFIX)) return 0;
    const struct object *revocation =
        node_revocation_find(w, str_of(user + strlen(NODE_USER_PREFIX)));
    if (revocation && request->id->created_revision < revocation->revision)
        return error_set(err, E_INVALID,
                         "the node was revoked after this request was made; create a new request");
    grant->epoch = node_revocation_epoch(revocation);
    return 0;
}

static int issue(const struct certificate_issuer *i, struct world *w, const struct object *request,
                 struct buf *pem, struct error *err)
{
    const struct master_certificate_issuer *m =
        container_of(i, struct master_certificate_issuer, base);
    struct csr_grant grant;
    struct csr *csr = NULL;
    int rc = read_request(doc_path(request->body, "spec"), &csr, &grant, err);
    if (!rc) rc = grant_epoch(w, request, csr_info(csr), &grant, err);
    if (!rc) rc = csr_sign(m->ca, csr, &grant, pem, err);
    csr_free(csr);
    return rc;
}

/* Compiles the cluster roles and their bindings for a single approval. Only the edge threads keep compiled roles, and
 * approvals are too rare to justify another copy on the core. */
static struct rbac *cluster_roles_read(struct world *w)
{
    const struct kind *const kinds[] = {kind_clusterrole, kind_clusterbinding};
    struct rbac *roles = rbac_new();
    for (size_t i = 0; i < COUNT_OF(kinds); i++)
        for (struct actor *a = world_first(w, kinds[i], NULL); a; a = world_next(a, NULL))
            rbac_put(roles, a->object);
    return roles;
}

static bool user_may_create(const struct rbac *roles, struct mp spec, const char *subresource)
{
    const struct rbac_user user = {mp_str(mp_get(spec, "username")), mp_get(spec, "groups")};
    const struct rbac_access access = {.verb = STR("create"),
                                       .group = STR("certificates.k8s.io"),
                                       .resource = STR("certificatesigningrequests"),
                                       .subresource = str_of(subresource)};
    return rbac_allows(roles, &user, &access, NULL);
}

static enum certificate_approval approval(struct world *w, struct mp spec)
{
    struct csr_grant grant;
    struct csr *csr = NULL;
    struct error err = {0};
    bool is_fit = !read_request(spec, &csr, &grant, &err) &&
                  mp_list_has(mp_get(spec, "usages"), STR("digital signature"));
    bool is_own = is_fit && mp_is(mp_get(spec, "username"), csr_info(csr)->subject.common_name);
    csr_free(csr);
    if (!is_fit) return APPROVAL_UNFIT;
    struct rbac *roles = cluster_roles_read(w);
    enum certificate_approval result = APPROVAL_FORBIDDEN;
    if (is_own && user_may_create(roles, spec, "selfnodeclient"))
        result = APPROVAL_OWN;
    else if (user_may_create(roles, spec, "nodeclient"))
        result = APPROVAL_ANY;
    rbac_free(roles);
    return result;
}

int master_certificate_issuer_open(struct master_certificate_issuer *m, const char *ca_file,
                                   const char *ca_key_file, struct error *err)
{
    *m = (struct master_certificate_issuer){.base = {has_signer, issue, approval}};
    return ca_key_file ? csr_ca_load(&m->ca, ca_file, ca_key_file, err) : 0;
}
