/* Certificates for CertificateSigningRequests, as the core sees them: somebody else has the CA's
 * key. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ISSUERS_CERTIFICATES_H
#define LOGSHIP_ACTORS_ADMISSION_ISSUERS_CERTIFICATES_H

#include "base/error.h"
#include "proto/codec/mp.h"

#define KUBELET_CLIENT_SIGNER  "kubernetes.io/kube-apiserver-client-kubelet"
#define KUBELET_SERVING_SIGNER "kubernetes.io/kubelet-serving"

struct world;

/* Whether a request for a kubelet's client certificate is approved without an administrator. */
enum certificate_approval {
    APPROVAL_UNFIT,     /* It is no valid request for such a certificate. */
    APPROVAL_FORBIDDEN, /* The user who made it lacks the permission. */
    APPROVAL_OWN, /* A node renews its own certificate (certificatesigningrequests/selfnodeclient). */
    APPROVAL_ANY, /* The user may ask for that of any node (certificatesigningrequests/nodeclient). */
};

struct certificate_issuer {
    /* Is this one of its signers (spec.signerName)? */
    bool (*has_signer)(const struct certificate_issuer *i, struct str signer);
    /* Appends the certificate, in PEM, for the spec of a request. E_INVALID: its signer signs no
     * such requests; the text says why. Called on the core's thread. */
    int (*issue)(const struct certificate_issuer *i, struct mp spec, struct buf *pem,
                 struct error *err);
    /* Decides about the spec of a request for KUBELET_CLIENT_SIGNER by the roles in the world. Called on the core's
     * thread. */
    enum certificate_approval (*approval)(struct world *w, struct mp spec);
};

#endif
