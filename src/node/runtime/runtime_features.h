/* Keeps track of the optional features of the container runtime and its handlers. A runtime ignores fields that it does
 * not know, so a pod's configuration may use only what the runtime has announced. */
#pragma once

#include "node/runtime/config.h"

struct runtime;
struct runtime_pod;

/* Appends a map with the fields `features` and `runtimeHandlers` of a Node's status. It does no I/O. */
void runtime_features_put(const Cri__StatusResponse *status, bool kernel_maps_ids, struct buf *out);
/* Returns the node features that such a map gives to a handler. The default handler has the name "". */
uint32_t runtime_features_of_handler(struct mp features, const char *handler);

/* Remembers the features in the runtime's status. Only one thread at a time may call it. */
void runtime_features_note(struct runtime *r, const Cri__StatusResponse *status);
/* Returns the latest map, which is never freed, or MP_END if the runtime has not answered yet. */
struct mp runtime_features(const struct runtime *r);

/* Determines what a new sandbox gets from this handler, and assigns its user IDs if it needs any. */
int sandbox_offer_make(const struct runtime_pod *p, const char *handler, struct sandbox_offer *out,
                       struct error *err);
/* Determines the same for the pod's existing sandbox. */
MUST_CHECK int sandbox_offer_read(const struct runtime_pod *p, struct sandbox_offer *out,
                                  struct error *err);
/* Frees the user IDs of a pod that has no processes left. */
void sandbox_offer_release(const struct runtime_pod *p);
