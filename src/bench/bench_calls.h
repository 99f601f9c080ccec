/* Sends requests to the cluster under test over either HTTP/1.1 or HTTP/2. A lane carries one request at a time. With
 * HTTP/1.1, each lane has its own connection; with HTTP/2, all lanes share one. */
#pragma once

#include "net/http_client/http2_client.h"

#include <stddef.h>

struct bench_target;

/* A set of lanes. It is never freed, and lives until the process exits. */
struct bench_lanes;
struct bench_lanes *bench_lanes_new(struct uv_loop_s *loop, const struct bench_target *t,
                                    size_t count, bool http2);
/* Returns how many lanes the server serves concurrently. The value is valid once the first `status` callback has
 * run. */
size_t bench_lanes_served(const struct bench_lanes *lanes);

/* Sends a request on a lane, like http2_call. `timeout_ms` applies only to HTTP/1.1, and 0 means no timeout. */
int bench_call(struct bench_lanes *lanes, size_t lane, const struct http2_call_request *request,
               unsigned timeout_ms, const struct http2_call_events *events, void *data,
               struct error *err);
