/* The node as a client of the Kubernetes API, as a kubelet is: the user system:node:NAME in the group
 * system:nodes.
 *
 * After each welcome, and in time before a token expires, the masters send the node a bearer token and
 * the addresses of their API servers. The loop's thread passes them on with node_api_welcome. Calls
 * block, so they are for worker threads; any number of them may run at a time. */
#ifndef LOGSHIP_NODE_API_NODE_API_H
#define LOGSHIP_NODE_API_NODE_API_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>

struct node_api;
struct tls_config;

/* `tls` checks the masters' certificates, and must outlive the client. */
struct node_api *node_api_new(struct tls_config *tls);
void node_api_free(struct node_api *api); /* after the last call */

/* New access. `addresses` is an encoded array of texts "host:port". True: the token is the first one, or is signed with
 * another key than the one before. */
bool node_api_welcome(struct node_api *api, struct str addresses, struct str token);
/* Is this token of a service account signed with another key than the masters use now? */
bool node_api_finds_outdated(struct node_api *api, struct str token);

/* Makes a call, such as ("GET", "/api/v1/services", (struct str){0}, 5000, &answer, &err), and
 * returns the HTTP status. The answer, appended as msgpack, is the object, or the Status that says
 * why there is none ("message"). `answer_msgpack` may be NULL. The body of a PATCH is a JSON merge
 * patch.
 *
 * The master that answered last is asked first, and the others if it is away; each has timeout_ms.
 * E_BUSY: the masters have not given the node access yet, try again later. E_UNKNOWN: the connection
 * was lost after the request was sent, and a master may have executed it (never for GET). Other
 * errors: no master did. */
int node_api_call(struct node_api *api, const char *method, const char *path, struct str json_body,
                  unsigned timeout_ms, struct buf *answer_msgpack, struct error *err);

/* For calls on a loop of the caller's: appends the address of a master, where 0, 1, ... are all of
 * them in turn and then the first again, and the header line with the token. False: the masters have
 * not given the node access yet. */
bool node_api_access(struct node_api *api, unsigned turn, struct buf *address, struct buf *headers);
struct tls_config *node_api_tls(struct node_api *api);

#endif
