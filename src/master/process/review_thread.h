/* The thread that asks admission webhooks (actors/objects/command/review.h) and aggregated APIs (actors/system/api_call.h) for
 * the core. It starts with the first question, so that masters of clusters without either do not have it. */
#ifndef LOGSHIP_MASTER_PROCESS_REVIEW_THREAD_H
#define LOGSHIP_MASTER_PROCESS_REVIEW_THREAD_H

#include "actors/objects/command/review.h"
#include "actors/system/gate.h"

struct core;
struct derived_ca;
struct tls_config;
struct seal_keys;
struct webhook_failures;

struct review_thread_options {
    struct core *core;
    struct inbox *core_inbox;
    struct gate *gate;
    struct tls_config *node_tls; /* for webhooks that run on nodes */
    const struct seal_keys *seal_key;
    const struct derived_ca *front_proxy;
    struct webhook_failures *failures;
};
/* Never freed: it ends with the process. */
struct reviewer *review_thread_new(const struct review_thread_options *options);
struct api_caller *review_thread_caller(struct reviewer *thread);

#endif
