/* Tracks the webhooks whose last call failed, for `logship status`. The threads that call webhooks record each outcome,
 * and the core thread reads the table. While no webhook is failing, recording a successful call costs one atomic
 * load. */
#pragma once

#include "base/error.h"
#include "base/map.h"
#include "proto/object/object.h"

#include <pthread.h>
#include <stdatomic.h>

struct webhook_failure {
    char *key;
    /* The kind of the webhook configuration or CRD that declares the webhook. */
    const struct kind *kind;
    /* The name of the configuration or CRD, and the name of the admission webhook, which is "" for a conversion
     * webhook. */
    char *object, *name;
    struct buf settings; /* The webhook's settings at the time of the call, as msgpack. */
    struct error reason;
    uint64_t failed_ms;
    /* No connection could be made, so a successful probe clears the failure. */
    bool is_unreachable;
    bool is_probed; /* A probe of the server is in progress. */
};

struct webhook_failures {
    pthread_mutex_t lock;
    struct map by_key;
    atomic_size_t count;
};

struct webhook_call_outcome {
    const struct kind *kind;
    struct str object, name;
    struct mp settings;
    const struct error *reason; /* The error, whose code is 0 if the call succeeded. */
    bool has_answer;
};
/* Records a failure, or clears it if the call succeeded. Any thread may call it. `all` may be NULL. */
void webhook_failures_note(struct webhook_failures *all, const struct webhook_call_outcome *o);
/* Removes and frees the entry. The caller must hold all->lock. */
void webhook_failures_remove(struct webhook_failures *all, struct webhook_failure *f);
