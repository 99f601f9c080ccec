/* The UDP and TCP sockets on which the DNS server receives queries and sends responses. */
#pragma once

#include "base/error.h"
#include "node/network/dns/dns_sockets.h"

#include <netinet/in.h>

struct dns_clients;
struct dns_socket;
struct dns_stream;
struct uv_loop_s;

/* The destination of a response. For TCP, dns_client_keep holds a reference to the connection until dns_client_done. */
struct dns_client {
    struct dns_socket *socket;    /* For UDP, the socket on which the query arrived. */
    struct sockaddr_storage from; /* For UDP, the client's address. */
    struct dns_stream *stream;    /* The TCP connection, or NULL for UDP. */
};

/* Called for each message received. `client` is valid only during the call. To respond later, copy it and call
 * dns_client_keep. */
typedef void dns_clients_query_fn(void *arg, struct dns_client *client, struct str message);

/* Serves the sockets, and takes ownership of them. */
int dns_clients_open(struct dns_clients **out, struct uv_loop_s *loop,
                     const struct dns_sockets *sockets, dns_clients_query_fn *ask, void *arg,
                     struct error *err);
void dns_clients_close(struct dns_clients *c);

void dns_client_keep(struct dns_client *client);
void dns_client_done(struct dns_client *client);
/* Sends a response. A UDP packet that cannot be sent immediately is dropped, and the client retries. */
void dns_client_send(struct dns_client *client, struct str message);
