/* The network transport between masters. It sends msgpack frames over mutual TLS, and runs on the libuv loop of the
 * core thread.
 *
 * This master keeps one outgoing connection to each peer and uses it only for sending. It receives frames on the
 * connections that the peers open to its listener. In the handshake, both certificates must be signed by the cluster's
 * CA and carry the master's ID in the common name ("logship-master-2"). Each side then sends a hello message with the
 * cluster name, its ID, a digest of the configured masters, data from the Raft layer (quorum_hello_write) and the wire
 * version. Any other input closes the connection and is logged. A new connection from a peer replaces the older ones
 * from that peer. Reconnects back off from 50 to 250 ms.
 *
 * At most 64 MiB may be queued for one peer. Sending a frame fails with E_BUSY beyond that limit, and with E_CLOSED
 * while the peer is not connected; libraft then sends the frame again. A peer that accepts no data for 5 s is
 * disconnected.
 *
 * The listener also accepts connections that carry stall notices instead of a hello (stall_sender.h). */
#pragma once

#include "raft/quorum.h"

struct peers;
struct uv_loop_s;
struct tls_config;

struct peers_options {
    struct uv_loop_s *loop;
    const char *cluster;
    uint64_t id;
    const struct quorum_server *servers;
    unsigned server_count;
    /* The member slot of this master, or 0 to derive the slot from `id`. If it is set, the quorum supplies the
     * addresses of the other masters through quorum_net.reach, and `servers` only provides the address to listen on. */
    uint64_t slot;
    /* The address to listen on, if it differs from this master's entry in `servers`. Otherwise it is NULL. */
    const char *listen_address;
    bool is_alone; /* No other master can ever join, so no port is opened. */
    /* The TLS configuration for both the server and the client side. It must verify peers. */
    struct tls_config *tls;
};

int peers_open(struct peers **out, const struct peers_options *options, struct error *err);
struct quorum_net *peers_net(struct peers *p);
/* Starts delivering received frames and connection state changes to `q`. Call it with NULL before closing the quorum;
 * frames and state changes are then dropped. */
void peers_attach(struct peers *p, struct quorum *q);
void peers_close(struct peers *p, void (*closed)(void *arg), void *arg);
