/* What engine.c, which repeats a request, shares with engine_attempt.c, which sends it once. */
#pragma once

#include "client/engine.h"
#include "client/session_internal.h"

struct engine {
    struct session *session;
    uv_loop_t *loop;
    const char *agent;
    struct list logins; /* The requests that wait for new credentials. */
    uv_timer_t login;
    struct list idle; /* The unused HTTP/1.1 connections, with the most recently used one first. */
    struct list shared; /* The HTTP/2 connections that may take more requests, now or later. */
    struct list draining;
    unsigned streams_max;
    bool lacks_http2;
    struct buf target, headers;
};

/* Sends the request to r->master. engine_on_attempt follows, unless the attempt is canceled. */
void engine_attempt_send(struct engine_request *r);
void engine_attempt_cancel(struct engine_request *r);
void engine_close_links(struct engine *e);

void engine_on_head(struct engine_request *r, int status, struct str headers);
void engine_on_body(struct engine_request *r, struct str bytes);
/* Ends the attempt, whose error is in r->err. */
void engine_on_attempt(struct engine_request *r);
/* Does the same from the event loop, because the request's owner may be on the stack. */
void engine_on_attempt_soon(struct engine_request *r);
