/* The interface of the admission plugins. It defines the request that they check and modify, and the helpers that they
 * share. */
#pragma once

#include "actors/objects/command/decision.h"
#include "proto/record/record.h"

struct level_limits;
struct node_ranges;
struct service_allocations;

struct admission_request {
    struct world *world;
    const struct token_issuer *issuer; /* The token issuer, or NULL if there is none. */
    /* Pods mount a token Secret instead of a bound token (see account_volume.h). */
    bool token_secrets;
    const struct level_limits *level_limits;
    /* The cluster runs with legacy behavior (see proto/object/legacy_behavior.h). */
    bool has_legacy_behavior;
    bool security_waits; /* Pod Security is not enforced yet (see admission_set_security). */
    struct service_allocations *service_allocations;
    struct node_ranges *node_ranges;
    const char *const *api_addresses; /* See admission_options. */
    unsigned api_count;
    const struct actor *actor;
    const struct command *command;
    struct mp body; /* The body, including the changes of the previous plugins. */
    struct mp old;  /* The body before an update, or MP_END for a creation. */
    /* Once `body` has been modified, it points into one of these buffers. Each edit writes to the other buffer. */
    struct buf pages[2];
    bool changed;
    struct decision *out;
};

/* An admission plugin. It returns false to reject the request, and then r->out holds the rejection. */
typedef bool admission_fn(struct admission_request *r);

/* Sets the value at the dotted path in r->body, or removes it if `value` is NULL. Values read from the body earlier may
 * become invalid. */
void admission_set(struct admission_request *r, const char *path, const struct buf *value);
/* Sets a field in r->body. The field's name is its dotted path. */
void admission_set_field(struct admission_request *r, struct record_field field);
/* Appends a copy of `map` in which `key` is set to `value`. The key is not a path, so it may contain dots. */
void admission_put_with(struct buf *out, struct mp map, const char *key, const struct buf *value);
/* A callback for admission_each_container, which replaces every container in a list of the pod (such as
 * "spec.containers") with the value that the callback appends to `out`. The callback returns whether it changed the
 * container. If it returns false for all containers, the body stays unchanged. */
typedef bool container_fn(void *ctx, struct mp container, struct buf *out);
bool admission_each_container(struct admission_request *r, const char *list, container_fn *one,
                              void *ctx);
/* Rejects the request with status 403 and a message like `pods "x" is forbidden: ...`. Evaluates to false. */
#define admission_forbid(r, ...) (decision_forbidden((r)->out, (r)->actor, __VA_ARGS__), false)

admission_fn admit_limits, admit_limits_check, admit_account, admit_priority, admit_priority_class,
    admit_tolerations, admit_runtime_class, admit_protection, admit_storage_class,
    admit_ingress_class, admit_resize, admit_seccomp, admit_apparmor, admit_supported,
    admit_service_allocation, admit_node_ranges, admit_pod_security, admit_resize_defaults,
    admit_resize_on_node, admit_ip_address, admit_claim_count, admit_pod_certificate;
/* Returns whether an update of a pod's body changes its resources. */
bool update_resizes_pod(struct mp body, struct mp old);

/* This plugin runs before all others and needs no body (namespace_lifecycle.c). */
bool admit_into_namespace(struct world *w, const struct actor *a, struct decision *out);
