/* Runs many requests (api_jobs.h) and watches (api_watch.h) at once, on one event loop. They use the master, proxy and
 * credentials of a session. When the session fails over or renews its credentials, they follow it. */
#pragma once

#include "base/list.h"
#include "client/session.h"
#include "net/http_client/http2_client.h"
#include "proto/record/record.h"

#include <signal.h>
#include <uv.h>

struct api_options {
    struct session *session;
    const char *agent; /* The User-Agent header, or NULL for none. */
    /* The number of termination signals received. The first becomes a failure, and the second cancels requests. */
    const volatile sig_atomic_t *interrupts;
    unsigned tick_ms; /* The precision of rates and pauses. 0 means 10 ms. */
};

struct api_client {
    struct api_options options;
    struct error err;            /* The first failure, after which no further request starts. */
    struct record_list warnings; /* The first few distinct warnings that the server has sent. */
    struct http2_client
        *http2; /* The connection of multiplexed channels, once one has been used. */
    /* The remaining fields belong to this directory. */
    uv_loop_t loop;
    uv_timer_t tick;
    struct list jobs, watches;
    struct list idle, sent,
        delayed;    /* Channels that are unused, await a response, or await a retry. */
    size_t running; /* The number of unfinished tasks. */
    struct buf target, headers, packed;
    bool lost_server, lost_credentials;
    unsigned generation;     /* It grows whenever all connections must be replaced. */
    sig_atomic_t interrupts; /* The signals that have already been turned into a failure. */
};

/* Finds a master that responds. If there is none, api->err says why. The caller must close the client in any case. */
void api_open(struct api_client *api, struct api_options options);
void api_close(struct api_client *api);
/* Records a failure, unless there already is one. Returns the code of the first failure. */
int api_fail(struct api_client *api, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Forgets the failure, so that requests can start again. From then on, only a second signal interrupts them. */
void api_begin_cleanup(struct api_client *api);
/* Handles the next events, waiting for one tick at most. Returns the code of the first failure, or 0. */
int api_turn(struct api_client *api);
/* Handles events for this time, and returns like api_turn. */
int api_pause(struct api_client *api, double seconds);

/* A channel carries the requests of one task or watch, over its own connection or the shared HTTP/2 connection. */
struct api_channel {
    struct api_client *api;
    void (*body)(struct api_channel *c, struct str bytes);
    void (*done)(struct api_channel *c, const struct error *err);
    void (*resend)(struct api_channel *c);
    bool is_multiplexed;
    int status; /* The HTTP status of the latest request, or 0 until it has arrived. */
    struct list link;
    struct http_client *client;
    struct http_call *call;
    unsigned generation;
    uint64_t resend_ms;
};
/* `silence_ms` limits each wait for the server. It does not apply to HTTP/2, and 0 means no limit. */
void api_channel_send(struct api_channel *c, struct http2_call_request request,
                      unsigned silence_ms);
/* Calls `resend` after a pause that grows with the number of failures, or at once if the client fails. */
void api_channel_retry(struct api_channel *c, unsigned failures);
/* Returns the text of an error response's Status, which the caller frees with mem_free. */
char *api_status_text(int status, struct str response);
