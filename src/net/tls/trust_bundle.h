/* Checks and merges the CA certificates of ClusterTrustBundles. These functions do no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

/* Returns E_INVALID unless the PEM text has at least one CA certificate, no other block, and no duplicate. */
MUST_CHECK int trust_bundle_check(struct str pem, struct error *err);
/* Appends each certificate of these bundles once, without the text between them. Their order depends only on their
 * content, so a file is not rewritten when a certificate moves to another bundle. */
MUST_CHECK int trust_bundle_merge(const struct str *pems, size_t count, struct buf *out,
                                  struct error *err);
