/* The interface of admission plugins: the request that they check and change, and shared
 * helpers. */
#ifndef LOGSHIP_ACTORS_ADMISSION_PLUGINS_PLUGIN_H
#define LOGSHIP_ACTORS_ADMISSION_PLUGINS_PLUGIN_H

#include "actors/objects/command/decision.h"
#include "proto/record/record.h"

struct node_ranges;
struct service_allocations;

struct admission_request {
    struct world *world;
    const struct token_issuer *issuer; /* or NULL */
    bool token_secrets;                /* account_volume.h */
    bool has_legacy_behavior;          /* proto/object/legacy_behavior.h */
    bool security_waits;               /* admission_set_security */
    struct service_allocations *service_allocations;
    struct node_ranges *node_ranges;
    const struct actor *actor;
    const struct command *command;
    struct mp body;      /* as the plugins before left it */
    struct mp old;       /* the body before an update; else MP_END */
    struct buf pages[2]; /* once changed, the body lies in one of them */
    bool changed;
    struct decision *out;
};

/* False: refused; `out` holds the refusal. */
typedef bool admission_fn(struct admission_request *r);

/* Sets the value at the dotted path; NULL removes it. */
void admission_set(struct admission_request *r, const char *path, const struct buf *value);
void admission_set_field(struct admission_request *r,
                         struct record_field field); /* named by its path */
/* Appends `map` with this key (which may hold dots) set to the value. */
void admission_put_with(struct buf *out, struct mp map, const char *key, const struct buf *value);
/* Replaces every container of the pod's list ("spec.containers") by what `one` appends for it.
 * Nothing changes when `one` returns false for all of them. */
typedef bool container_fn(void *ctx, struct mp container, struct buf *out);
bool admission_each_container(struct admission_request *r, const char *list, container_fn *one,
                              void *ctx);
/* 403: pods "x" is forbidden: ... */
#define admission_forbid(r, ...) (decision_forbidden((r)->out, (r)->actor, __VA_ARGS__), false)

admission_fn admit_limits, admit_limits_check, admit_account, admit_priority, admit_priority_class,
    admit_tolerations, admit_runtime_class, admit_protection, admit_storage_class,
    admit_ingress_class, admit_resize, admit_seccomp, admit_apparmor, admit_supported,
    admit_service_allocation, admit_node_ranges, admit_pod_security, admit_resize_defaults,
    admit_resize_on_node, admit_ip_address;

#endif
