/* The state of the Kubernetes audit log that all edge threads of a master share: the policy, the backends that receive
 * events, and the event counters. Any thread may use it. */
#pragma once

#include "api/audit/audit_policy.h"

#include <stdatomic.h>

/* A destination for audit events, such as a file. */
struct audit_backend {
    const char *plugin; /* The backend's name in metrics, such as "log". */
    /* Receives one complete event as a line. It must copy the line and must never block. */
    void (*take)(struct audit_backend *b, struct str line);
    /* The number of events that were delayed or lost because the backend failed. */
    atomic_ullong errors;
    atomic_bool is_off; /* The backend receives no further events. */
    struct audit_backend *next;
};

struct audit_trail;
struct audit_trail *audit_trail_new(void);
/* Frees the trail but not its backends, which their owner frees. */
void audit_trail_free(struct audit_trail *t);
/* Adds a backend. Only one thread may do so. */
void audit_trail_add(struct audit_trail *t, struct audit_backend *b);
/* Replaces the current policy, and takes ownership of `p`. */
void audit_trail_set_policy(struct audit_trail *t, struct audit_policy *p);

struct audit_verdict audit_trail_decide(struct audit_trail *t, const struct audit_subject *s);
void audit_trail_send(struct audit_trail *t, struct str line);

void audit_trail_put_metrics(const struct audit_trail *t, struct buf *out);
