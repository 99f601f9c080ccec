/* A link carries length-prefixed messages (frames) in both directions over one TLS connection. Links connect masters to
 * each other, and nodes to masters. All calls and callbacks run on the event loop's thread.
 *
 * A frame is a 4-byte big-endian length followed by that many bytes. The bytes are a msgpack value, which the receiver
 * must validate. A frame larger than frame_max closes the link with E_TOOBIG. An open link never drops frames, so the
 * sender must limit how much it queues (link_queued).
 *
 * TLS proves that the peer has a certificate from the CA, but not that it is the peer expected at this address. Check
 * link_peer in the `open` callback.
 *
 * Many links can be multiplexed over one connection (see link_pool and the option `shared`). Each of them opens, is
 * limited and closes independently. A frame that violates the following protocol closes the connection with all its
 * links.
 *
 *   - The first frame is the msgpack array ["links", 1], which the accepting side echoes. If it replies with
 *     anything else, each link falls back to a separate connection.
 *   - Every other frame starts with a link number in 4 big-endian bytes. The connecting side numbers its links
 *     from 1, in the order of their first frames, and never reuses a number.
 *   - A frame that holds only the number closes that link.
 *   - The accepting side may ask its peer to send fewer frames, with a frame for number 0 that holds the byte 1.
 *     The byte 0 lifts the request. Urgent frames may always be sent. */
#pragma once

#include "net/tls/tls.h"

#include <stddef.h>
#include <stdint.h>

struct link;
struct link_pool;
struct uv_loop_s;

struct link_events {
    /* Called when the link is connected. link_peer is valid from then on. */
    void (*open)(struct link *l);
    /* Called with each received frame. The bytes are valid only during the call. */
    void (*frame)(struct link *l, const void *bytes, size_t n);
    /* Called when all queued output has been sent. It may be NULL. */
    void (*drained)(struct link *l);
    /* The last callback. The link is freed when it returns. */
    void (*closed)(struct link *l, const struct error *reason);
};

struct link_options {
    struct tls_config *tls; /* The TLS configuration, or NULL for plain TCP in tests. */
    /* The maximum size of a received frame. 0 selects the default of 16 MiB. */
    size_t frame_max;
    /* The timeout for the TCP connect and the TLS handshake together. 0 selects the default of 5000. */
    unsigned handshake_ms;
    /* For outgoing links, the timeouts for the TCP connect alone and for sent bytes to be acknowledged. 0 sets no such
     * timeout. A broken network reports no error, and TCP retries at growing intervals, so giving up early and
     * reconnecting is the way to recover soon after the network is repaired. */
    unsigned connect_ms, unacked_ms;
    /* For outgoing links, the pool whose connections the link may share, or NULL for a dedicated connection. */
    struct link_pool *pool;
    bool shared; /* For listeners, whether to accept connections that multiplex many links. */
    struct link_events events;
};

/* Connects to "host:port", where the host is an IPv4 address, a bracketed IPv6 address or a name. If connecting fails,
 * `closed` is called later. */
struct link *link_connect(struct uv_loop_s *loop, const char *address,
                          const struct link_options *options, void *data);
void *link_data(struct link *l);
const struct tls_peer *link_peer(const struct link *l);
/* Returns the address of the peer, for use in log and error messages. */
const char *link_address(const struct link *l);
/* Returns whether the link has an open connection of its own that is as good as a new one: `tls` has not been reloaded
 * since the handshake, and no certificate in the peer's chain has expired at `now_s`. */
bool link_is_current(const struct link *l, struct tls_config *tls, int64_t now_s);
int link_descriptor(const struct link *l); /* Returns -1 if the socket is closed. */

/* Returns the loop time at which an outgoing link's shared connection last received a frame for any link. Returns 0 for
 * an accepted link, and for a link with a dedicated connection. */
uint64_t link_last_received_ms(const struct link *l);

/* Creates a pool of connections that outgoing links share, with up to `links_each` links on each connection. All links
 * of a pool must have the same options. They must not send before `open` or pass a `done` callback to link_send, and
 * they get no `drained` callback. */
struct link_pool *link_pool_new(struct uv_loop_s *loop, unsigned links_each);
/* Frees the pool. Call it only after the event loop has ended. */
void link_pool_free(struct link_pool *p);
/* Returns whether the pool's links share connections. It is false until a peer has agreed to multiplexing, and again
 * after a peer turns out not to support it. */
bool link_pool_shares(const struct link_pool *p);
/* Returns false if frames that are not urgent should wait, because a peer has asked for fewer frames or is not reading
 * them fast enough. */
bool link_pool_may_send(const struct link_pool *p);

/* Queues a copy of the frame. Unless `done` is NULL, it is called later with 0 when the kernel has accepted the frame,
 * or with an E_* code. */
void link_send(struct link *l, const void *bytes, size_t n, void (*done)(void *arg, int status),
               void *arg);
/* Sends the queued frames of all links on the same event loop now, instead of at the end of the iteration. Use it when
 * sending to thousands of links. It must not be called from a link's callback. */
void link_flush_all(struct link *l);
size_t link_queued(const struct link *l);
/* Sends the queued frames, subject to a timeout, and closes the link. No further frames are delivered, and `closed` is
 * called later. It may be called more than once. */
void link_close(struct link *l, int code, const char *why);

struct conn;
/* Creates a link over an open connection (net/conn/conn.h), and takes ownership of it. `open` is not called. */
struct link *link_adopt(struct conn *c, const struct link_options *options, void *data);
/* Frees the link without any further callback, and returns its connection, on which the caller must set an owner
 * immediately. Queued frames are still sent. Received bytes that have not been delivered are dropped, so the protocol
 * must make the peer wait. No `done` callback of link_send may be pending. For a link that shares its connection, it
 * does nothing and returns NULL. */
struct conn *link_detach(struct link *l);

struct link_listener;
/* Returns the address that the listener is bound to, with the actual port. Listening on "host:0" selects any free
 * port. */
const char *link_listener_address(const struct link_listener *ll);
/* Starts listening for links. `accepted` is called for each new connection before its TLS handshake, and returns the
 * link's data pointer. With `reuse_port`, several threads may listen on the same port.
 *
 * With options->shared, a connection may turn out to multiplex many links. The link that represented the connection is
 * then closed, and `accepted` is called again for each multiplexed link just before its first frame. */
int link_listen(struct link_listener **out, struct uv_loop_s *loop, const char *address,
                bool reuse_port, const struct link_options *options,
                void *(*accepted)(void *arg, struct link *l), void *arg, struct error *err);
/* Asks the peers of all shared connections to send fewer frames, or lifts that request if `hold` is false. */
void link_listener_throttle(struct link_listener *ll, bool hold);
/* Stops listening, and calls `closed` later. With options->shared, that call comes only after all accepted connections
 * have ended. */
void link_listener_close(struct link_listener *ll, void (*closed)(void *arg), void *arg);
