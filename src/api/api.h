/* The API server, which serves the Kubernetes REST API over HTTPS. Each edge thread has its own instance.
 *
 * An instance runs on the thread of its event loop, and reaches the cluster's state only through the gate
 * (actors/system/gate.h). Reads are queries, writes are commands, and watches follow the feed. The same code therefore
 * serves both a live master and, through a gate that rejects commands, the state at an earlier revision. Several
 * instances may share one port (reuse_port). */
#pragma once

#include "api/server/api_options.h"
#include "base/error.h"

struct api;

/* Creates an instance, which starts listening and serving requests. */
int api_start(struct api **out, const struct api_options *options, struct error *err);
/* Returns the listen address, including the port that was actually bound. */
const char *api_address(const struct api *a);
/* Serves the API at a second address too, or stops that if `address` is NULL (see http_server_listen_also). */
int api_listen_also(struct api *a, const char *address, struct error *err);
/* Ends every watch and lets running requests finish. /readyz fails from this point on. The caller repeats the call
 * every few milliseconds until it returns true (see http_server_drain). */
bool api_drain(struct api *a);
/* Stops listening and ends every watch. `stopped`, which may be NULL, is called on the loop once no connection is left.
 * The feed still refers to the instance, so it must not be freed until the gate has closed. */
void api_stop(struct api *a, void (*stopped)(void *arg), void *arg);
/* Frees the instance. Call it only after `stopped` has run and the gate has closed. */
void api_free(struct api *a);
