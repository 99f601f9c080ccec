/* Keeps the node's view of the cluster network up to date, by following the network feed of the masters
 * (api/network/network_feed.h).
 *
 * One stream carries everything except pods. A second one carries the pods, and runs only while NetworkPolicies exist.
 * Each stream may use any master. A broken stream resumes on another master, after the last revision that it delivered
 * completely. The view keeps its contents in the meantime. */
#pragma once

#include "node/network/view/view.h"

#include <uv.h>

struct feed;
struct node_api;

/* Starts following the feed after the view's current revision. Call it on the loop's thread. `view` and `api` must
 * outlive the last iteration of the loop. */
struct feed *feed_open(uv_loop_t *loop, struct node_api *api, struct view *view);
/* Requests a full sync, and accepts it even from masters that are at an older revision than the view. Such masters are
 * otherwise ignored. Call it when the node has accepted masters that were restored to an older state or belong to
 * another cluster. */
void feed_forget(struct feed *f);
/* Returns whether the masters do not serve the network feed to this node, because they run an older version or give it
 * no access to their API. Any thread may call it. */
bool feed_is_refused(const struct feed *f);
/* Stops the streams. The memory is freed once the loop has closed the handles. */
void feed_close(struct feed *f);
