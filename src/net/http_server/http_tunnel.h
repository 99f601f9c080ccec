/* Lets the HTTP server take part in tunnels (net/conn/conn.h). */
#pragma once

struct conn;
struct http_raw;
struct http_server;

/* Serves the client at the other end of a tunnel as if it had connected to the server's port, starting with the TLS
 * handshake. It takes ownership of the open connection. */
void http_server_accept_tunnel(struct http_server *s, struct conn *tunnel);
/* Applies conn_set_tunneled to a connection that a handler has taken over. */
void http_raw_set_tunneled(struct http_raw *r);
