/* The keys and certificates of PodCertificateRequests. A request carries its public key in a "stub", which is an
 * otherwise empty PKCS #10 request in DER format. These functions do no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

/* Generates a key of a type such as "ED25519". Appends it as PKCS #8 in PEM format, and its stub. */
MUST_CHECK int pod_certificate_make_key(struct str type, struct buf *key_pem, struct buf *stub,
                                        struct error *err);
/* Returns E_INVALID unless the stub is signed with its own key, and that key has one of the supported types. */
MUST_CHECK int pod_certificate_check_stub(struct str stub, struct error *err);

struct certificate_validity {
    int64_t not_before_s, not_after_s;
};
/* Returns E_INVALID unless the PEM text consists of certificates, of which the first has the stub's key and well-formed
 * names. *out is the validity of that first one. */
MUST_CHECK int pod_certificate_check_chain(struct str pem, struct str stub,
                                           struct certificate_validity *out, struct error *err);
/* Appends the certificates of a chain in their order, without the text between them. */
MUST_CHECK int pod_certificate_put_chain(struct str pem, struct buf *out, struct error *err);
