/* The WebSocket handshake, for handlers that take over a connection (http_hijack) and implement the WebSocket protocol
 * on it themselves. */
#pragma once

#include "net/http_server/http_server.h"

/* Appends the response headers that accept the client's WebSocket request. `protocol` is the accepted subprotocol, or
 * empty for none. */
void http_websocket_put_handshake(const struct http_exchange *x, struct str protocol,
                                  struct buf *out);
