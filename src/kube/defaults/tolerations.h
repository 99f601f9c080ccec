/* Adds the default tolerations to pods, like the Kubernetes admission plugin DefaultTolerationSeconds. A pod stays for
 * five minutes on a node that is not ready or unreachable, unless its own tolerations cover those taints. This code
 * does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* The API server for envtest sets this at its start if the plugin is disabled. No pod then lacks a toleration. */
extern bool tolerations_are_disabled;

/* Appends the list of tolerations `given`, extended by the default tolerations that it lacks. Returns false and appends
 * nothing if it lacks none. */
bool tolerations_add_defaults(struct mp given, struct buf *out);
