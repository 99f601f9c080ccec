/* The issuer of service account tokens, and the audiences that denote this API server. They are settings of the whole
 * process. The default issuer is always accepted, as issuer and as audience, so that old tokens stay valid. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Changes the settings, even while other threads use them. The lists have commas between their items, and NULL or ""
 * selects a default. The first issuer is written into new tokens, and the audiences default to the issuers. `jwks_uri`
 * is the URL of the keys in the discovery document. */
void account_issuer_configure(const char *issuers, const char *audiences, const char *jwks_uri);

struct str account_issuer(void);
const char *account_issuer_jwks_uri(void); /* Returns NULL if none is set. */
bool account_issuer_is_ours(struct str issuer);

/* Returns whether the list is empty or contains one of this API server's audiences. */
bool account_audience_is_ours(struct mp wanted);
bool account_audience_denotes_us(struct str audience);
/* Appends an array of this API server's audiences. */
void account_put_our_audience(struct buf *out);
/* Appends an array of those `wanted` audiences that denote this API server, or of all of them if `wanted` is empty. */
void account_put_wanted_audience(struct mp wanted, struct buf *out);
