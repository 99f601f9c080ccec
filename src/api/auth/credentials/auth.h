/* Authentication by what needs no look at the cluster's state: client certificates (the common name
 * is the user, organizations are groups) and the tokens file. */
#ifndef LOGSHIP_API_AUTH_CREDENTIALS_AUTH_H
#define LOGSHIP_API_AUTH_CREDENTIALS_AUTH_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

struct auth;
struct tls_peer;

/* tokens_file: lines as in token_line.h, where uid and groups may be missing; NULL: no tokens. */
int auth_load(struct auth **out, const char *tokens_file, struct error *err);
int auth_parse(struct auth **out, struct str csv, struct error *err);
void auth_free(struct auth *a);

/* Is the client identified by its certificate? As in Kubernetes, a valid certificate comes before any token. */
bool auth_takes_certificate(const struct tls_peer *peer, struct str authorization, int64_t now_s);
/* The user's name, or NULL if the client is not authenticated.
 * `masters`: is the user in the group system:masters? */
istr auth_user(const struct auth *a, const struct tls_peer *peer, struct str authorization,
               int64_t now_s, bool *masters);
istr auth_token_user(const struct auth *a, struct str token); /* of a token in the file, or NULL */
struct str auth_token_uid(const struct auth *a, struct str token); /* empty if it has none */
/* The token of an Authorization header; n == 0: it has none. */
struct str auth_bearer_token(struct str authorization);
/* Its line in the file, to name it by; 0: it is not there. */
unsigned auth_token_line(const struct auth *a, struct str token);
/* Append the groups as texts and return how many there are. */
uint32_t auth_put_token_groups(const struct auth *a, struct str token, struct buf *out);
uint32_t auth_put_peer_groups(const struct tls_peer *peer, struct buf *out);

#endif
