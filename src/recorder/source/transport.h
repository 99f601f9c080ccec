/* Sends concurrent GET requests to the server of a session. They share as few HTTP/2 connections as the server allows,
 * or use HTTP/1.1 if it has nothing else. Responses are only collected, so the caller runs outside any callback and may
 * block, which slows the server down. */
#pragma once

#include "client/session.h"

struct transport;

/* A series of requests, of which one runs at a time. It must be zeroed at first. */
struct transport_call {
    int status;      /* The HTTP status, or 0 until it has arrived. */
    struct buf body; /* What has arrived so far. The caller may remove bytes from it. */
    bool is_done;
    struct error err;          /* Why the response is incomplete. */
    int64_t sent_ms, heard_ms; /* The Unix times of the request and of the latest bytes. */
    struct transport_exchange *exchange;
    struct http_client *http1;
};

/* The session must outlive the transport, and must not renew its credentials meanwhile. */
struct transport *transport_open(struct session *session);
void transport_close(struct transport *t); /* All calls must have been ended. */
/* Replaces the call's request. It fails with E_TIMEOUT if it is not done within `limit_ms`. */
void transport_get(struct transport *t, struct transport_call *call, const char *path,
                   unsigned limit_ms);
/* Cancels the request, if there is one, and frees the call's memory. */
void transport_end(struct transport_call *call);
/* Receives responses for a moment. Fails if a connection is dead or the credentials have expired. */
MUST_CHECK int transport_wait(struct transport *t, struct error *err);
/* Returns the latest Unix time at which all connections are known to have worked. */
int64_t transport_alive_ms(const struct transport *t);
/* Parses the response of a call that is done into `packed`. Anything but status 200 with a JSON object is an error. */
MUST_CHECK int transport_result(const struct transport_call *call, struct buf *packed,
                                struct error *err);
