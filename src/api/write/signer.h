/* Checks the kinds of certificates.k8s.io for what validation cannot: their keys and certificates, and the user's
 * permission on the signer that they name. As in Kubernetes, the verbs are `approve` and `sign` for requests, and
 * `attest` for trust bundles. A CertificateSigningRequest may not ask the kube-apiserver-client signer for the group
 * system:masters, which would yield an administrator's certificate. */
#pragma once

#include "api/server/request.h"

/* Returns whether the request's user may change `old` to `next`, and sends an error response if not. Both are complete
 * documents, except that `old` is MP_END for a new object. */
bool signer_check(struct request *r, struct mp old, struct mp next);
