/* A virtual libuv: loops, timers and TCP connections in virtual time, under the function names
 * that src/net and src/api call (linker option --wrap). So the real HTTP server, API and HTTP
 * client run unchanged.
 *
 *   vnet_loop.c     loops and timers
 *   vnet_tcp.c      data on connections
 *   vnet_connect.c  connecting and accepting
 *
 * A loop belongs to a process of a master, which drops its events when it ends, or to the clients.
 * Callbacks run only from events of the simulation, never inside a call. After each event of a
 * loop its prepare and check handles run once. */
#pragma once

#include "sim.h"

#include "base/buf.h"

#include <uv.h>

enum { VNET_PORT = 443 };

struct dial;

enum { VLOOP_IDLES = 4 };

struct vloop {
    uv_loop_t uv;
    struct sim *sim;
    struct master_process *process; /* NULL: the clients' loop */
    unsigned host;                  /* its address is 10.0.0.host */
    uv_prepare_t *prepare;
    uv_check_t *check;
    uv_idle_t *idle[VLOOP_IDLES];
    uv_tcp_t *listener;
    uv_connection_cb connected;
    struct list sockets;
    bool turn_scheduled;
};

/* The network between clients and masters, drawn for each seed. */
struct vnet {
    uint64_t delay_max; /* us */
    unsigned reset;     /* per million segments: the connection breaks in the middle of one */
    size_t window;      /* bytes in flight and unread, at most */
    uint64_t connections, resets;
};

void vnet_draw(struct sim *s); /* sets s->vnet */
void vloop_init(struct vloop *loop, struct sim *s, struct master_process *process, unsigned host);
/* Schedules a turn; call it after calls from outside the loop's events. */
void vloop_wake(struct vloop *loop);
void vloop_after(struct vloop *loop);        /* call it at the end of each event of the loop */
void vnet_process_ended(struct vloop *loop); /* breaks its connections */

struct vsock {
    struct list link; /* in its loop, while open */
    struct vloop *loop;
    struct vsock *peer; /* NULL: not connected */
    uv_tcp_t *tcp;      /* NULL: not accepted yet, or closed */
    struct dial *dial;  /* the connection attempt; NULL: none */
    uv_connect_t *dial_req;
    uv_connect_cb dial_done;
    int number;
    uv_alloc_cb alloc;
    uv_read_cb read;
    struct buf in; /* received bytes; those before in_at are read */
    size_t in_at, in_flight;
    uint64_t last_at; /* when the last byte that it sent arrives */
    uv_write_t *req;  /* a write that waits for space in the window */
    uv_write_cb written;
    struct str rest;
    bool closed, ended, end_reported, broken, reading, ready;
};

/* --- vnet_connect.c --- */
struct vsock *vsock_new(struct vloop *loop);

/* --- vnet_tcp.c --- */
void vsock_close(uv_tcp_t *tcp, bool reset);
void vsock_wake(struct vsock *v);
uint64_t vsock_arrival(struct vsock *v); /* time until the next sent bytes arrive */
void vsock_fin_arrives(void *sock);

struct vloop *api_server_loop(struct master_process *proc); /* masters/api_server.c */

static inline struct vsock *vsock_of(const void *tcp)
{
    return ((const uv_tcp_t *)tcp)->u.reserved[0];
}

static inline struct vloop *vloop_of(uv_loop_t *uv)
{
    return container_of(uv, struct vloop, uv);
}
