/* Adds the volume that gives a pod's containers access to the API. It contains the pod's service account token, the
 * cluster's CA certificate and the name of the namespace. */
#pragma once

#include "actors/admission/plugins/plugin.h"

/* Adds the volume to the pod, and mounts it in each container that has no mount at the token path. The token is bound
 * to this pod and expires, unless r->token_secrets is set, in which case the account's token Secret is mounted. Returns
 * false and rejects the pod if that Secret does not exist yet. */
bool account_volume_mount(struct admission_request *r, const struct object *account);

/* Returns whether the node is ready and runs an agent of the first Logship release, which cannot request bound tokens.
 * While such a node exists and legacy behavior is enabled, new pods mount the account's token Secret instead. Returns
 * false if `node` is NULL. */
bool node_needs_token_secrets(const struct object *node);
