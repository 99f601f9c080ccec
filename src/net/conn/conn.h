/* A byte stream over TCP, with or without TLS: the base of links, the HTTP server and its client.
 * Internal to src/net.
 *
 * All calls are made on the loop's thread. Events come from the loop, never from inside a call that
 * the owner makes. Writes are collected and passed to TLS and the kernel once per loop iteration,
 * so ten small writes cost one TLS record and one system call. What the kernel does not accept
 * waits as plain text (conn_queued); the owner has to limit it. */
#ifndef LOGSHIP_NET_CONN_CONN_H
#define LOGSHIP_NET_CONN_CONN_H

#include "base/buf.h"
#include "net/tls/tls.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conn;
struct uv_loop_s;

/* All but `closed` may be NULL. */
struct conn_events {
    void (*open)(struct conn *c); /* connected, with TLS established: conn_peer is known */
    void (*data)(struct conn *c, const char *bytes, size_t n); /* valid during the call */
    void (*eof)(struct conn *c);     /* the peer sends no more; NULL: the connection is closed */
    void (*sent)(struct conn *c);    /* the kernel accepted bytes: see conn_queued */
    void (*timeout)(struct conn *c); /* the deadline has passed */
    /* The last event; c is freed after it. */
    void (*closed)(struct conn *c, const struct error *reason);
};

struct conn_target {
    const char *address;    /* host:port; the addresses of a name are tried in their order */
    struct tls_config *tls; /* NULL: plain TCP */
    bool check_name;        /* the certificate must name the host, as in HTTPS */
    bool http2;             /* offer it beside HTTP/1.1, with TLS: see conn_speaks_http2 */
    const char *tls_name;   /* the name to ask and check for instead of the host, or NULL */
    unsigned handshake_ms;  /* for connect and TLS together */
    unsigned connect_ms;    /* not 0: for connect alone; handshake_ms then starts after it */
    unsigned unacked_ms; /* not 0: the connection ends if sent bytes stay unacknowledged so long */
};
struct conn *conn_connect(struct uv_loop_s *loop, const struct conn_target *target,
                          const struct conn_events *events, void *owner);

/* A connection with TLS whose encrypted bytes come out of *other_end, within this process: an open, plain
 * connection, for which the caller sets an owner at once, who passes them on. If that one ends during the
 * handshake, its reason is that of both. The address only names the server; target->tls must be set. */
struct conn *conn_connect_within(struct uv_loop_s *loop, const struct conn_target *target,
                                 const struct conn_events *events, void *owner,
                                 struct conn **other_end);
/* Owns two open connections from now on, and copies each to the other until one of them ends. Whoever reads slowly
 * slows the other side down. */
void conn_join(struct conn *a, struct conn *b);

void *conn_owner(const struct conn *c);
const struct tls_peer *conn_peer(const struct conn *c);
const char *conn_address(const struct conn *c);       /* of the peer */
bool conn_speaks_http2(const struct conn *c);         /* both have agreed on that, with TLS */
bool conn_own_ip(const struct conn *c, char out[46]); /* false: not connected */

/* The buffer to append output to. It is valid until the owner returns to the loop, which flushes
 * it. */
struct buf *conn_output(struct conn *c);
void conn_write(struct conn *c, const void *bytes, size_t n);
/* Flushes all connections of this one's loop at once. For output to more connections than one
 * iteration should buffer. Not within an event of a connection. */
void conn_flush_all(struct conn *c);
size_t conn_queued(const struct conn *c); /* bytes written that the kernel has not accepted yet */
/* Stops or resumes reading: back-pressure on the peer. */
void conn_pause(struct conn *c, bool paused);
/* Calls `timeout` after so many milliseconds; 0: never. Replaces the last deadline. Has no effect
 * unless the connection is open. */
void conn_set_deadline(struct conn *c, unsigned ms);
/* Calls `sent` in this loop iteration, even if nothing is left to write. */
void conn_request_sent_event(struct conn *c);

/* Sends the queued bytes, shuts TLS down and closes; limited in time. No event but `closed`
 * follows, with this code and text. May be called again: the first reason counts. */
void conn_close(struct conn *c, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Closes at once: queued bytes are dropped and the peer gets a reset. */
void conn_abort(struct conn *c, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

struct conn_listener;
struct conn_listener_options {
    struct uv_loop_s *loop;
    const char *address; /* host:port; port 0: any */
    bool reuse_port;
    struct tls_config *tls;
    unsigned handshake_ms;
    bool http2; /* offer it beside HTTP/1.1, with TLS */
    /* Sets the owner of the new connection (conn_set_owner) and returns true, or false to drop
     * it. */
    bool (*accepted)(void *arg, struct conn *c);
    void *arg;
};
void conn_set_owner(struct conn *c, const struct conn_events *events, void *owner);
int conn_listen(struct conn_listener **out, const struct conn_listener_options *options,
                struct error *err);
const char *conn_listener_address(const struct conn_listener *l); /* with the port in use */
/* Accepted connections stay open. */
void conn_listener_close(struct conn_listener *l, void (*closed)(void *arg), void *arg);

#endif
