/* What every controller is made of: its entry in the list of controllers, its settings, the time,
 * and how much it may send. How to write a controller: actors/controllers/controllers.h. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_CONTROLLER_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_CONTROLLER_H

#include "actors/system/system.h"

/* Every duration and rate of controllers that an operator or a test may set; all are uint32_t. */
struct controller_times {
    uint32_t node_grace_ms;   /* 40,000: a node that is silent for so long becomes Unknown */
    uint32_t gone_node_ms;    /* 40,000: pods on a node that does not exist are removed after it */
    uint32_t eviction_burst;  /* 100: pods evicted at once ... */
    uint32_t evictions_per_s; /* 100: ... and steadily */
    uint32_t status_every_ms; /* 100: between two status writes of a replica set, quota or budget */
    uint32_t endpoints_every_ms; /* 500: between two writes of one Endpoints object */
    uint32_t event_ttl_ms;       /* 3,600,000: Event objects older than it are removed */
    uint32_t autoscaler_sync_ms; /* 15,000: between two evaluations of one autoscaler */
    /* 5,000: a deleted namespace is Terminating at least so long, so that clients can see it. */
    uint32_t namespace_terminating_ms;
};
extern const struct controller_times controller_times_default;
struct controller_times
controller_times_complete(struct controller_times given); /* 0 becomes the default */

/* How a controller starts and stops: either a reconciler (common/reconciler.h), or functions of its
 * own. `start` builds the controller's index from the world and subscribes to it. `stop` runs after
 * the system was freed. */
struct controller {
    const char *name; /* as in `--controllers`: it runs if it is selected */
    /* Instead of a name: what Kubernetes calls the controllers that do the same. They run unless
     * `--controllers` has "-NAME". Without name and duties, it always runs. */
    const char *duties[2];
    const struct reconciler_type *reconciler;
    struct subscriber *(*start)(struct system *s, const struct controller_times *times);
    void (*stop)(struct subscriber *s);
    /* After the start: bit k means that duty k is left to others. NULL: then it is not started. */
    void (*leave)(struct subscriber *s, unsigned duties);
};
/* Each is defined in the file that bears its name, and listed in controllers.c. */
extern const struct controller apiservice_check_controller;
extern const struct controller apiservice_controller;
extern const struct controller attach_controller;
extern const struct controller autoscaler_controller;
extern const struct controller bootstrap_controller;
extern const struct controller certificate_approval_controller;
extern const struct controller certificate_signing_controller;
extern const struct controller crd_controller;
extern const struct controller cronjob_controller;
extern const struct controller daemonset_controller;
extern const struct controller default_class_controller;
extern const struct controller deployment_controller;
extern const struct controller disruption_controller;
extern const struct controller endpoints_controller;
extern const struct controller endpointslice_mirroring_controller;
extern const struct controller ephemeral_claims_controller;
extern const struct controller event_expiry_controller;
extern const struct controller flow_schema_controller;
extern const struct controller garbage_collector;
extern const struct controller gateway_controller;
extern const struct controller ingress_status_controller;
extern const struct controller ip_addresses_controller;
extern const struct controller job_controller;
extern const struct controller kubelet_usage_controller;
extern const struct controller load_balancer_controller;
extern const struct controller namespace_controller;
extern const struct controller node_dns_controller;
extern const struct controller node_ipam_controller;
extern const struct controller node_lifecycle_controller;
extern const struct controller quota_controller;
extern const struct controller replicaset_controller;
extern const struct controller roles_controller;
extern const struct controller root_ca_controller;
extern const struct controller service_cidrs_controller;
extern const struct controller serviceaccount_controller;
extern const struct controller serviceaccount_token_controller;
extern const struct controller statefulset_controller;
extern const struct controller ttl_controller;
extern const struct controller volume_binder_controller;
extern const struct controller volume_protection_controller;

/* Monotonic: for delays and rate limits. */
static inline uint64_t controller_now_ms(struct system *s)
{
    struct host *host = system_host(s);
    return host->monotonic_ms(host);
}

/* The wall clock, in seconds since 1970: only for times that the API shows or defines. */
static inline int64_t controller_wall_s(struct system *s)
{
    struct host *host = system_host(s);
    return host->wall_ms(host) / 1000;
}

/* How many more commands a controller should send in this turn. The system writes one entry at a
 * time: commands beyond the next few entries only wait, and delay those of others. */
enum { CONTROLLER_COMMANDS_PER_TURN = 5000, CONTROLLER_BACKLOG_MAX = 20000 };
static inline unsigned controller_budget(const struct system *s)
{
    struct system_load load = system_load(s);
    uint32_t queued = load.backlog + load.open_events;
    if (queued >= CONTROLLER_BACKLOG_MAX) return 0;
    uint32_t free = CONTROLLER_BACKLOG_MAX - queued;
    return free < CONTROLLER_COMMANDS_PER_TURN ? free : CONTROLLER_COMMANDS_PER_TURN;
}

/* The object that a change is about: its new version, or the last one if it was removed. */
static inline const struct object *change_object(const struct change *c)
{
    return c->after ? c->after : c->before;
}

#endif
