/* For handlers that take a connection over (http_hijack) and speak WebSocket on it themselves. */
#ifndef LOGSHIP_NET_HTTP_SERVER_HTTP_WEBSOCKET_H
#define LOGSHIP_NET_HTTP_SERVER_HTTP_WEBSOCKET_H

#include "net/http_server/http_server.h"

/* Appends the header lines that accept the client's WebSocket with this protocol, which may be empty. */
void http_websocket_put_handshake(const struct http_exchange *x, struct str protocol,
                                  struct buf *out);

#endif
