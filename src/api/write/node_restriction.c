#include "api/write/node_restriction.h"

#include "actors/admission/issuers/certificates.h"
#include "api/auth/authorize.h"
#include "base/mem.h"
#include "kube/admission/nodes/node_restriction.h"
#include "net/tls/csr.h"
#include "proto/codec/base64.h"

/* Approvers of kubelet CSRs rely on no node being able to request a certificate in another node's name. */
static void check_certificate_request(struct str node, struct mp spec, struct buf *why)
{
    struct mp signer = mp_get(spec, "signerName");
    if (!mp_is(signer, KUBELET_CLIENT_SIGNER) && !mp_is(signer, KUBELET_SERVING_SIGNER)) return;
    mem_auto char *user = mem_printf("system:node:%.*s", STR_ARGS(node));
    buf_auto struct buf pem = BUF_INIT;
    struct csr *csr = NULL;
    if (!base64_decode(mp_str(mp_get(spec, "request")), &pem) ||
        csr_read(buf_str(&pem), &csr, NULL) ||
        strcmp(csr_info(csr)->subject.common_name, user) != 0)
        buf_printf(why, "node \"%.*s\" can only create a node CSR with CN=%s", STR_ARGS(node),
                   user);
    csr_free(csr);
}

bool node_restriction_check(struct request *r, const struct object *old, struct mp next)
{
    struct str node = authorize_node(r);
    if (!node.n) return true;
    buf_auto struct buf why = BUF_INIT;
    const struct node_write w = {.node = node,
                                 .operation = !old                  ? NODE_CREATES
                                              : next.type == MP_END ? NODE_DELETES
                                                                    : NODE_UPDATES,
                                 .kind = r->route.kind,
                                 .subresource = str_of(r->route.sub ? r->route.sub->name : NULL),
                                 .ns = r->route.ns,
                                 .name = old ? object_name(old)
                                             : mp_str(mp_path(next, "metadata.name")),
                                 .old = old,
                                 .metadata = mp_get(next, "metadata"),
                                 .spec = mp_get(next, "spec"),
                                 .status = mp_get(next, "status"),
                                 .bound_node = mp_str(mp_path(next, "spec.nodeName"))};
    /* This rule needs a TLS library, and no message of the node protocol creates such a request. */
    if (node_restriction_allows(&w, &why) && w.kind == kind_csr && !old)
        check_certificate_request(node, w.spec, &why);
    if (why.len) authorize_refuse(r, w.name, why.data);
    return !why.len;
}
