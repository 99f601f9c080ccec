/* The webhooks whose last call has failed, for `logship status`. The threads that call webhooks note each outcome, and
 * the core's thread reads them. While no webhook fails, a successful call costs one atomic load. */
#ifndef LOGSHIP_API_WEBHOOKS_WEBHOOK_FAILURES_H
#define LOGSHIP_API_WEBHOOKS_WEBHOOK_FAILURES_H

#include "base/error.h"
#include "base/map.h"
#include "proto/object/object.h"

#include <pthread.h>
#include <stdatomic.h>

struct webhook_failure {
    char *key;
    const struct kind *kind; /* of the configuration or definition that has the webhook */
    char *object, *name;     /* the name of that object, and that of an admission webhook or "" */
    struct buf settings;     /* the webhook as it was called, in msgpack */
    struct error reason;
    uint64_t failed_ms;
    bool is_unreachable; /* no connection could be made, so a successful one ends the failure */
    bool is_probed;      /* a connection is being tried */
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
    const struct error *reason; /* code 0: the call has succeeded */
    bool has_answer;
};
/* Any thread. `all` may be NULL. */
void webhook_failures_note(struct webhook_failures *all, const struct webhook_call_outcome *o);
/* The caller holds the lock. */
void webhook_failures_remove(struct webhook_failures *all, struct webhook_failure *f);

#endif
