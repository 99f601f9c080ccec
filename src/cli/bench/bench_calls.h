/* Calls of the cluster under load, in either protocol. A lane carries one call at a time: with HTTP/1.1 it is
 * a connection of its own, with HTTP/2 all lanes share one. */
#ifndef LOGSHIP_CLI_BENCH_BENCH_CALLS_H
#define LOGSHIP_CLI_BENCH_BENCH_CALLS_H

#include "net/http_client/http2_client.h"

#include <stddef.h>

struct bench_target;

/* They live as long as the process. */
struct bench_lanes;
struct bench_lanes *bench_lanes_new(struct uv_loop_s *loop, const struct bench_target *t,
                                    size_t count, bool http2);
/* How many of them the server serves at a time. Known from the first `status` on. */
size_t bench_lanes_served(const struct bench_lanes *lanes);

/* As http2_call. timeout_ms (0: none) only holds for HTTP/1.1. */
int bench_call(struct bench_lanes *lanes, size_t lane, const struct http2_call_request *request,
               unsigned timeout_ms, const struct http2_call_events *events, void *data,
               struct error *err);

#endif
