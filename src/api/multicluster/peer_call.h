/* Requests the exports of another cluster for the multi-cluster controller (actors/system/api_call.h), and checks the
 * response. Everything here runs on the thread of one event loop. */
#pragma once

#include "actors/system/api_call.h"
#include "api/encoding/seal.h"

struct peer_calls {
    struct uv_loop_s *loop;
    const struct seal_keys *seal_key;
    /* The connections that no call is using. Each is closed after a while. */
    struct list idle;
};

/* Starts the call. `done` receives it, either immediately or later, with an error or with the peer's new table of
 * exports (kube/multicluster/export_feed.h) as its answer. */
void peer_call(struct peer_calls *all, struct api_call *c, void (*done)(struct api_call *c));
