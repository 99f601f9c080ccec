/* Reports webhooks that fail and aggregated APIs that are not available, as a concern. Core's thread. */
#ifndef LOGSHIP_MASTER_PROCESS_EXTENSION_WATCH_H
#define LOGSHIP_MASTER_PROCESS_EXTENSION_WATCH_H

#include "api/webhooks/webhook_client.h"
#include "api/webhooks/webhook_failures.h"

struct core;

struct extension_watch {
    struct webhook_failures failures;
    struct webhook_clients webhook_clients; /* for trying whether a failed webhook is back */
    uint64_t due_ms;
};
void extension_watch_tick(struct extension_watch *w, struct core *core);

#endif
