/* The node's client for the Kubernetes API. Like a kubelet, it acts as the user system:node:NAME in the group
 * system:nodes.
 *
 * After each welcome message, and again before a token expires, the masters send the node a bearer token and the
 * addresses of their API servers. The loop thread passes these on with node_api_welcome. API calls block, so they are
 * meant for worker threads; any number of them may run concurrently. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

struct api_cache;
struct node_api;
struct tls_config;

/* Creates a client. `tls` verifies the masters' certificates, and must outlive the client. */
struct node_api *node_api_new(struct tls_config *tls);
void node_api_free(struct node_api *api); /* Frees the client. No call may still be running. */

/* Stores a new token and new API addresses. `addresses` is a msgpack array of "host:port" strings. Returns true if this
 * is the first token, or if it is signed with a different key than the previous one. */
bool node_api_welcome(struct node_api *api, struct str addresses, struct str token);
/* Returns whether this service account token is signed with a different key than the one the masters use now. */
bool node_api_token_is_outdated(struct node_api *api, struct str token);

/* Sends a request, such as ("GET", "/api/v1/services", (struct str){0}, 5000, &answer, &err), and returns the HTTP
 * status. The response is appended to `answer_msgpack`, which may be NULL. It is either the object, or a Status whose
 * "message" explains the failure. The body of a PATCH is a JSON merge patch.
 *
 * The master that responded last is tried first, and the others if it is unavailable; timeout_ms applies to each.
 * Returns E_BUSY if the masters have not granted the node access yet, so the caller should retry later. Returns
 * E_UNKNOWN if the connection was lost after the request was sent, so a master may have executed it; this never happens
 * for GET. With any other error, no master executed the request. */
int node_api_call(struct node_api *api, const char *method, const char *path, struct str json_body,
                  unsigned timeout_ms, struct buf *answer_msgpack, struct error *err);

/* Provides what a caller needs to send requests on its own event loop. It appends a master's address to `address`, and
 * the Authorization header line to `headers`. Successive values of `turn` cycle through all masters. Returns false if
 * the masters have not granted the node access yet. */
bool node_api_access(struct node_api *api, unsigned turn, struct buf *address, struct buf *headers);
struct tls_config *node_api_tls(struct node_api *api);
struct api_cache *node_api_cache(struct node_api *api);
