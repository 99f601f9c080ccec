/* Calls the admission webhooks that a review is for (actors/objects/command/review.h).
 *
 * Those that may change the object are called one after the other, and again if the object has changed
 * since; those that only check it all at once. What they say becomes the answer, with Kubernetes' words.
 * Belongs to the thread of its loop. */
#ifndef LOGSHIP_API_WEBHOOKS_WEBHOOKS_H
#define LOGSHIP_API_WEBHOOKS_WEBHOOKS_H

#include "actors/objects/command/review.h"
#include "actors/system/gate.h"

struct service_dialer;
struct uv_loop_s;
struct webhook_failures;
struct webhooks;
struct seal_keys;

struct webhooks_options {
    struct uv_loop_s *loop;
    struct inbox *home; /* of this thread */
    struct gate *gate;
    struct service_dialer *dialer;     /* NULL: only webhooks with a URL can be called */
    struct tls_config *node_tls;       /* likewise, for conversion webhooks */
    const struct seal_keys *seal_key;  /* for Secrets */
    struct webhook_failures *failures; /* or NULL */
};
struct webhooks *webhooks_new(const struct webhooks_options *options);
void webhooks_free(struct webhooks *w); /* no review is under way */
/* Appends what was counted (base/metric_text.h). Any thread. */
void webhooks_put_metrics(struct webhooks *w, struct buf *out);

/* Takes the review until `done` gets it back with its answer, now or later. */
void webhooks_review(struct webhooks *w, struct review *r,
                     void (*done)(void *ctx, struct review *r), void *ctx);

#endif
