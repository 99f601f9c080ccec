/* Authorizes the approval and signing of CertificateSigningRequests. As in Kubernetes, these need the verbs `approve`
 * and `sign` on the signer that the CSR names. */
#pragma once

#include "api/server/request.h"

/* Returns whether the request's user may change `old` to `next` through this subresource, and sends an error response
 * if not. Both are complete documents. */
bool signer_check(struct request *r, struct mp old, struct mp next);
/* Returns whether the object may be created, and sends an error response if not. A CSR must have a valid PEM request,
 * and may not ask the kube-apiserver-client signer for the group system:masters, which would yield an administrator's
 * certificate. */
bool signer_check_new(struct request *r, struct mp next);
