/* Bearer tokens for WebSocket requests. Browser code cannot set headers on a WebSocket, so Kubernetes also accepts the
 * token as one of the offered subprotocols, in the form "base64url.bearer.authorization.k8s.io.TOKEN". */
#pragma once

struct http_exchange;

/* Moves a token from the offered subprotocols to the Authorization header, unless the request already has that header.
 * Call it before anything else reads the request. Returns an error message if the offer is invalid, and NULL
 * otherwise. */
const char *websocket_token_move(struct http_exchange *x);
