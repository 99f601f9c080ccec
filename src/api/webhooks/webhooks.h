/* Calls the admission webhooks, and evaluates the admission policies, that match a review
 * (actors/objects/command/review.h).
 *
 * Mutating webhooks are called in sequence, and those that ask for reinvocation are called again if the object has
 * changed since. Validating webhooks are called in parallel. Their responses become the review's result, with the same
 * messages as in Kubernetes. An instance belongs to the thread of its event loop. */
#pragma once

#include "actors/objects/command/review.h"
#include "actors/system/gate.h"

struct api_call;
struct service_dialer;
struct uv_loop_s;
struct webhook_failures;
struct webhooks;
struct seal_keys;

struct webhooks_options {
    struct uv_loop_s *loop;
    struct inbox *home; /* This thread's inbox. */
    struct gate *gate;
    /* Opens connections to Services. If it is NULL, only admission webhooks with a URL can be called. */
    struct service_dialer *dialer;
    /* The TLS configuration for connections to nodes, which relay calls to Services. If it is NULL, only conversion
     * webhooks with a URL can be called. */
    struct tls_config *node_tls;
    const struct seal_keys *seal_key; /* The keys that encrypt Secrets. */
    /* The table in which failed calls are recorded, or NULL. */
    struct webhook_failures *failures;
};
struct webhooks *webhooks_new(const struct webhooks_options *options);
void webhooks_free(struct webhooks *w); /* Frees the instance. No review may be in progress. */
/* Appends the webhook metrics (base/metric_text.h). Any thread may call it. */
void webhooks_put_metrics(struct webhooks *w, struct buf *out);

/* Carries out the review. It owns `r` until it passes it back to `done` with the result, which may happen
 * synchronously. */
void webhooks_review(struct webhooks *w, struct review *r,
                     void (*done)(void *ctx, struct review *r), void *ctx);
/* Carries out the call's rewrite request (actors/system/api_call.h), and passes the call to `done`, possibly at
 * once. */
void webhooks_rewrite(struct webhooks *w, struct api_call *c, void (*done)(struct api_call *c));
