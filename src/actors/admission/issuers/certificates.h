/* The interface through which a controller approves and signs CertificateSigningRequests. The implementation holds the
 * CA's key, so the controller never sees it. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

#define KUBELET_CLIENT_SIGNER  "kubernetes.io/kube-apiserver-client-kubelet"
#define KUBELET_SERVING_SIGNER "kubernetes.io/kubelet-serving"

struct object;
struct world;

/* Whether a request for a kubelet's client certificate is approved without an administrator. */
enum certificate_approval {
    APPROVAL_UNFIT,     /* The request is not a valid request for a kubelet client certificate. */
    APPROVAL_FORBIDDEN, /* The requesting user lacks the permission. */
    APPROVAL_OWN, /* A node renews its own certificate (certificatesigningrequests/selfnodeclient). */
    /* The user may request a certificate for any node (certificatesigningrequests/nodeclient). */
    APPROVAL_ANY,
};

struct certificate_issuer {
    /* Returns whether the issuer implements this signer (spec.signerName). */
    bool (*has_signer)(const struct certificate_issuer *i, struct str signer);
    /* Signs the CertificateSigningRequest and appends the certificate in PEM format. Returns E_INVALID, with the reason
     * in `err`, if the signer does not accept the request. It is called on the core thread. */
    int (*issue)(const struct certificate_issuer *i, struct world *w, const struct object *request,
                 struct buf *pem, struct error *err);
    /* Decides whether a request for KUBELET_CLIENT_SIGNER is approved automatically, based on its spec and the RBAC
     * roles in the world. It is called on the core thread. */
    enum certificate_approval (*approval)(struct world *w, struct mp spec);
};
