/* The thread that calls admission webhooks (actors/objects/command/review.h), aggregated APIs and kubelets
 * (actors/system/api_call.h) on behalf of the core. It is started by the first call, so it does not exist in clusters
 * that make none. */
#pragma once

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
    /* The TLS configuration for reaching webhooks that run on nodes. */
    struct tls_config *node_tls;
    const struct seal_keys *seal_key;
    const struct derived_ca *front_proxy;
    struct webhook_failures *failures;
};
/* Creates the reviewer without starting its thread. It is never freed, and lives until the process exits. */
struct reviewer *review_thread_new(const struct review_thread_options *options);
struct api_caller *review_thread_caller(struct reviewer *thread);
