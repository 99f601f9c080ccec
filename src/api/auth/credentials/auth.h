/* Authenticates the credentials that do not depend on cluster state: client certificates and the static tokens file. A
 * certificate's common name is the user, and its organizations are the groups. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

/* The key in the "extra" of a UserInfo that identifies the credential. */
#define USER_CREDENTIAL_ID "authentication.kubernetes.io/credential-id"

struct auth;
struct record_list;
struct tls_peer;

/* Loads the tokens file, whose lines have the format in token_line.h. The uid and groups are optional. If `tokens_file`
 * is NULL, there are no static tokens. */
MUST_CHECK int auth_load(struct auth **out, const char *tokens_file, struct error *err);
MUST_CHECK int auth_parse(struct auth **out, struct str csv, struct error *err);
void auth_free(struct auth *a);

/* Returns whether the client is identified by its certificate. As in Kubernetes, a valid certificate takes precedence
 * over a token. The exception is a node that presents both. */
bool auth_takes_certificate(const struct tls_peer *peer, struct str authorization, int64_t now_s);
/* Returns the user name, or NULL if the client is not authenticated. Sets *masters to whether the user is in the group
 * system:masters. */
istr auth_user(const struct auth *a, const struct tls_peer *peer, struct str authorization,
               int64_t now_s, bool *masters);
/* Returns the user of a token in the file, or NULL if the token is unknown. */
istr auth_token_user(const struct auth *a, struct str token);
/* Returns the UID of a token in the file, or an empty string if it has none. */
struct str auth_token_uid(const struct auth *a, struct str token);
/* Returns the bearer token in an Authorization header, or an empty string if there is none. */
struct str auth_bearer_token(struct str authorization);
/* Returns the token's line number in the file, which identifies it without revealing it, or 0 if the token is
 * unknown. */
unsigned auth_token_line(const struct auth *a, struct str token);
/* These two functions append the groups as msgpack strings and return their number. */
uint32_t auth_put_token_groups(const struct auth *a, struct str token, struct buf *out);
uint32_t auth_put_peer_groups(const struct tls_peer *peer, struct buf *out);
/* Adds the group system:authenticated. As in Kubernetes, it is not added if the user's name or groups already state
 * whether the user is authenticated. */
void auth_add_authenticated(struct str name, struct record_list *groups);
