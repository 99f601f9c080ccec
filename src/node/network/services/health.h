/* Serves the healthCheckNodePort of Services with externalTrafficPolicy Local. A node without local endpoints drops the
 * connections to such a Service, so load balancers ask each node over HTTP whether it has any. Everything here runs on
 * the loop's thread.
 *
 * Anyone can connect to these ports of the root agent, so requests are not parsed. The response is the same for every
 * request, except that it has no body if the first five bytes are "HEAD ". All further bytes are discarded. */
#pragma once

#include "base/map.h"
#include "node/network/view/view.h"

#include <uv.h>

struct health {
    uv_loop_t *loop;
    struct view *view;
    struct map ports;    /* Maps "NAMESPACE/NAME" to its struct health_port. */
    struct list clients; /* The connections to all ports, the oldest first. */
    unsigned client_count;
    /* The timer that retries ports that were in use, or NULL if it was never needed. */
    uv_timer_t *retry;
};
void health_init(struct health *h, uv_loop_t *loop, struct view *view);
/* Starts, updates or stops a Service's health check server, according to the Service's current state. Call it for
 * deleted Services too. */
void health_put(struct health *h, const struct view_service *s);
/* Stops all servers. The loop must keep running for their connections to close. */
void health_close(struct health *h);
