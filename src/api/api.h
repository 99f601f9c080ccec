/* The API server: Kubernetes' REST API over HTTPS, one instance for each edge thread.
 *
 * An instance runs on the thread of its loop. It reaches the cluster's state only through the gate
 * (actors/system/gate.h): reads are queries, writes are commands, watches follow the feed. The same
 * code therefore serves a live master and, through a gate that refuses commands, the state at an
 * earlier revision. Several instances may share one port (reuse_port). */
#ifndef LOGSHIP_API_API_H
#define LOGSHIP_API_API_H

#include "api/server/api_options.h"
#include "base/error.h"

struct api;

/* Listens and serves. */
int api_start(struct api **out, const struct api_options *options, struct error *err);
const char *api_address(const struct api *a); /* with the port that was bound */
/* Lets running requests finish, and ends every watch; /readyz fails from now on. The caller repeats the call every few
 * milliseconds until it returns true: see http_server_drain. */
bool api_drain(struct api *a);
/* Stops listening and ends every watch. `stopped` (may be NULL) is called on the loop when no
 * connection is left. The feed still refers to the instance: free it after the gate has closed. */
void api_stop(struct api *a, void (*stopped)(void *arg), void *arg);
void api_free(struct api *a); /* after `stopped`, and after the gate has closed */

#endif
