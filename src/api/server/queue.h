/* Applies flow control (flow.h) to requests, and decides which class of seat each request needs. */
#pragma once

#include "api/server/request.h"

/* Creates the flow control state for requests. `limits` is passed to flows_new. */
struct flows *queue_flows_new(const struct flow_limits *limits);
/* Calls api->serve for the request as soon as it has a seat, or responds with 429. */
void queue_request(struct request *r);
