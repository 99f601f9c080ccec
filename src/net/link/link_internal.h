/* Declarations shared by link.c (frames on a connection), link_bundle.c (multiplexing many links over one connection)
 * and link_pool.c (choosing the connection for an outgoing link). */
#pragma once

#include "base/buf.h"
#include "base/list.h"
#include "base/map.h"
#include "base/str.h"
#include "net/conn/conn.h"
#include "net/link/link.h"

struct link {
    /* The link's dedicated connection, or the shared connection of its bundle. */
    struct conn *conn;
    struct link_events events;
    size_t frame_max;
    void *data;
    struct buf in; /* The partially received frame, including its length prefix. */
    /* The number of bytes written to the connection so far. A link in a bundle counts only its own bytes, and restarts
     * the count after the shared output queue has been empty. */
    uint64_t written;
    /* The `done` callbacks of the frames that the kernel has not accepted yet, in order. */
    struct link_done *waiting, **last;
    bool closing;
    /* Received bytes are being processed, so link_detach must leave it to link_on_data to free the link. */
    bool receiving;
    /* The listener that accepted the link, if it allows multiplexing. It is cleared at the first frame. */
    struct link_listener *accepted_by;
    /* The bundle of links that are multiplexed over this link, or NULL if this link is not a carrier. */
    struct link_bundle *carries;

    /* The bundle that this link belongs to, or NULL if it has a dedicated connection. Only links in a bundle use
     * `place`, `number`, `drains` and `why`. */
    struct link_bundle *bundle;
    /* Links this link into the bundle's `opening`, `open` or `ended` list. */
    struct list place;
    /* The link's number within its bundle, or 0 if it has not sent a frame yet. */
    uint32_t number;
    /* The value of the bundle's `drains` counter when `written` was last reset to 0. */
    uint64_t drains;
    /* The reason for closing a link in a bundle, or NULL while it is open. */
    struct error *why;
};

/* A bundle is a set of links that are multiplexed over one connection. */
struct link_bundle {
    struct list all; /* Links the bundle into the `bundles` list of its pool or listener. */
    /* The link that owns the connection and carries the frames of the others. */
    struct link *carrier;
    /* The listener that accepted the connection, or NULL for an outgoing one. */
    struct link_listener *server;
    /* The pool that opened the connection, or NULL for an accepted one. */
    struct link_pool *pool;
    struct link_options options; /* The options for the links in this bundle. */
    struct map by_number;        /* The open links, indexed by link number. */
    uint32_t last;               /* The highest link number used so far. */
    unsigned count;              /* The total number of links in `opening`, `open` and `ended`. */
    struct list opening, open, ended;
    /* The number of times that the connection's output queue has been found empty. */
    uint64_t drains;
    /* The number of bytes written in reply to received frames since the output queue was last empty. */
    uint64_t answers;
    /* The loop time at which the last frame arrived. It is set only for outgoing connections. */
    uint64_t heard_ms;
    bool held;    /* The peer has asked this side to send fewer frames. */
    bool greeted; /* The peer has confirmed that it supports multiplexing. */
    /* A link on this connection has timed out, so the pool adds no new links to it. */
    bool worn;
};

struct link_listener {
    struct conn_listener *listener;
    struct link_options options;
    void *(*accepted)(void *arg, struct link *l);
    void *arg;
    void (*closed)(void *arg);
    void *closed_arg;
    struct list bundles;
    /* The reference count. It counts the listening socket, each bundle, and each connection that may still become a
     * bundle. */
    unsigned users;
    bool closing, held;
};
void link_listener_put(struct link_listener *ll);

struct link *link_new(const struct link_options *options, void *data);
/* Opens a dedicated connection for the link. */
void link_dial(struct link *l, struct uv_loop_s *loop, const char *address,
               const struct link_options *options);
/* Writes one frame that consists of `head` followed by `bytes`. */
void link_write(struct link *l, struct str head, struct str bytes);

bool bundle_is_greeting(const void *bytes, size_t n);
void bundle_greet(struct link_bundle *b);
/* Turns an accepted link into the carrier of a new bundle, after its peer has asked for multiplexing. */
void bundle_accept(struct link *carrier, struct link_listener *from);
struct link_bundle *bundle_new(struct link *carrier, const struct link_options *options);
/* Adds a link to the bundle. The link's `open` callback runs later. */
void bundle_add(struct link_bundle *b, struct link *l);
void bundle_send(struct link *l, const void *bytes, size_t n);
void bundle_close(struct link *l, int code, const char *why);
size_t bundle_queued(const struct link *l);
void bundle_on_sent(struct link_bundle *b);
void bundle_end_if_unused(struct link_bundle *b);
/* Asks the peer to send fewer frames, or lifts that request if `hold` is false. */
void bundle_throttle(struct link_bundle *b, bool hold);

void link_pool_agreed(struct link_pool *p); /* Records that a peer supports multiplexing. */
uint64_t link_pool_now_ms(const struct link_pool *p);
/* Adds the link to a shared connection to `address`, opening one if necessary. Returns false if links to this address
 * currently need dedicated connections. */
bool link_pool_join(struct link_pool *p, struct link *l, const char *address,
                    const struct link_options *options);
/* Gives each link of the bundle a dedicated connection, because the peer does not support multiplexing. */
void link_pool_fall_back(struct link_bundle *b);
