/* The state of a session, which the files that implement session.h share. */
#pragma once

#include "base/digest.h"
#include "client/credentials.h"
#include "client/retry.h"
#include "client/session.h"
#include "net/http_client/http_client.h"
#include "net/http_client/http_proxy.h"

#include <uv.h>

enum { SESSION_MASTERS_MAX = 32 };

struct session_master {
    struct kube_access access;
    struct server_url url;
    struct http_proxy proxy;
    bool has_proxy;
};

struct session {
    uv_loop_t loop;
    uv_timer_t deadline, progress;
    struct http_client *client;
    struct kubeconfig *files; /* It is NULL after session_open_at. */
    struct session_master masters[SESSION_MASTERS_MAX];
    size_t master_count, current;
    bool has_logship_ca, writes_only_to_first;
    struct credentials credentials;
    /* The earlier credentials, as an array. Clients from session_new_http_client may still use them. */
    struct buf expired;
    bool has_other_clients;
    struct buf headers; /* The header lines from session_add_header. */
    const char *agent, *progress_text;
    struct digest last_warning;
    struct buf coverage_warnings; /* What a recording has reported as missing, one line each. */
    const struct time_zone *zone;
    int64_t lag_ms, clock_offset_ms;
};

void session_use_master(struct session *s, size_t index);

struct session_outcome {
    struct retry_attempt attempt;
    unsigned retry_after_ms;
    struct error err;
};
/* Sends the request once, to the master in use. */
void session_attempt(struct session *s, const struct session_call *call,
                     struct session_answer *answer, struct session_outcome *out);
