/* The client's end of a connection to a port of the machine (machine.h). */
#pragma once

#include "base/buf.h"

enum client_way {
    CLIENT_RAW, /* The bytes go to the port as they are. */
    CLIENT_TLS,
    /* The server sees a client that has finished its handshake, but the bytes are not encrypted. This serves most
     * visits, because a handshake takes ten times as long as a request. */
    CLIENT_PLAIN,
};

struct client {
    int fd;
    struct ssl_st *ssl; /* It is NULL without TLS. */
    bool speaks_http2;
    bool has_ended; /* Nothing more can be received. */
    struct buf received;
};

/* Writes the CA into the machine's files "ca" and "ca.key", and a certificate for servers into "server" and
 * "server.key". */
void client_make_authority(void);

/* Connects to a port. `certificate` is the name of one that client.c lists, or is empty for none. Returns false if
 * there is no such certificate, or if it needs a handshake. If the handshake fails, the connection has ended. */
bool client_connect(struct client *c, unsigned port, enum client_way way, struct str certificate,
                    bool asks_for_http2);
void client_send(struct client *c, struct str bytes);
/* Receives until the machine has settled. */
void client_receive(struct client *c);
/* Tells the server that nothing more will be sent. */
void client_finish(struct client *c);
/* Closes the socket. What was received stays, and the caller frees it. */
void client_close(struct client *c);
