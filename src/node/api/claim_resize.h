/* The node's part in the expansion of a PersistentVolumeClaim, for both CSI and local volumes. */
#pragma once

#include "node/api/api_calls.h"

/* Returns the bytes of a quantity, or 0 if it is missing. */
int64_t claim_resize_bytes(struct mp quantity);
/* Returns whether the node must compare the claim with its volume. `lags` says that another node has already expanded
 * the volume and updated the claim. */
bool claim_resize_is_due(struct mp claim, bool lags);
/* Writes the resize state to the status of the claim at the API path `path`, and replaces `object` with the result. A
 * NULL `state` reports that the claim now has `capacity`. The masters reject the update if the claim has changed since
 * `object` was read. */
int claim_resize_report(struct node_api *api, const char *path, struct buf *object,
                        const char *state, struct mp capacity, const char *error,
                        struct error *err);
