/* Admission control: the defaults that the Kubernetes API server adds to objects, and the checks for which it rejects
 * them.
 *
 * Admission runs while a command is being decided. It reads the committed world and does no I/O. Objects from clients
 * and from controllers take the same path, and nothing can change between a check and the decision. The plugins run in
 * the order of a table in admission.c, and each one sees the changes of the previous plugins.
 *
 * The result for a pod body is cached per namespace until an object that it depends on changes, so ten thousand pods
 * from one template are admitted only once. The actor system (actors/system/system.c) owns the admission state, and
 * only the core thread may use it. */
#pragma once

#include "actors/admission/plugins/switches.h"
#include "actors/objects/command/decision.h"
#include "actors/objects/world/level_limits.h"
#include "kube/admission/webhook/rules.h"

struct admission;
struct ip_range;
struct node_ranges;
struct role_journal;
struct rule_filter;
struct rule_index;
struct token_issuer;

struct admission_options {
    struct world *world; /* The world whose changes admission subscribes to. */
    /* The token issuer. If it is NULL, no tokens are mounted and a pod's ServiceAccount need not exist. */
    const struct token_issuer *issuer;
    /* The summary of webhook and policy rules (rule_index.h) that admission keeps current for other threads, or
     * NULL. */
    struct rule_filter *rule_filter;
    /* The cluster's pod ranges (see addresses/node_ranges.h). */
    const struct ip_range *pod_ranges;
    unsigned pod_range_count;
    /* The addresses of the masters, as in system_options. They must outlive admission. */
    const char *const *api_addresses;
    unsigned api_count;
    /* The Service address ranges. There must be at least one, and at most one per IP family. */
    const struct ip_range *service_ranges;
    unsigned service_range_count;
    unsigned disabled_plugins; /* A set of enum admission_switch (plugins/switches.h). */
};
struct admission *admission_new(const struct admission_options *options);
void admission_free(struct admission *a);
/* Drops the cached pod bodies and empties the role journal, so that admission holds no old documents. It is called
 * after an erasure. */
void admission_forget(struct admission *a);
/* Drops only the cached results for pods, which affects no decision. */
void admission_forget_pods(struct admission *a);

/* Sets which parts of admission are disabled, as bits of enum admission_switch. Once admission runs, only the rules
 * that rely on a controller may change, because the results of the others are cached. */
void admission_set_disabled(struct admission *a, unsigned parts);
bool admission_is_disabled(const struct admission *a, enum admission_switch part);
/* Returns a new reference to the body of a new Node, after the plugin TaintNodesByCondition. `status` may be NULL. */
struct doc *admission_taint_node(const struct admission *a, struct doc *body,
                                 const struct doc *status);

/* Sets whether Pod Security is enforced and admission webhooks and policies are called. They are switched off while a
 * master of an older version also accepts writes. */
void admission_set_security(struct admission *a, bool enforced);
/* Sets the level that all masters support. It starts as LEVEL_NEWEST. */
void admission_set_supported_level(struct admission *a, uint64_t level);
/* Returns the cluster level, and what limits it. The master keeps the limits up to date. */
uint64_t admission_level(const struct admission *a);
struct level_limits *admission_level_limits(struct admission *a);

/* Returns whether the plugins read objects of this kind for a new pod. A change of one drops cached results, and an
 * undo copies them into its forks. Nodes and Secrets, which decide the form of older agents' tokens, do not count. */
bool admission_reads_for_pods(const struct kind *kind);

/* Returns a new reference to the initial status of an object with this admitted body, or NULL if it has no status. */
typedef struct doc *initial_status_fn(const struct command *c, const struct doc *body);

/* Admits the body of a new object, and takes over the reference to `body`. On success it returns true, and the caller
 * owns *out_body and *out_status. If the object is rejected, it returns false and `out` holds the rejection. */
bool admission_create(struct world *w, const struct actor *a, const struct command *c,
                      struct doc *body, initial_status_fn *first, struct doc **out_body,
                      struct doc **out_status, struct decision *out);
/* Admits a body that is to replace the actor's current one, and takes over the reference to `body`. Returns a reference
 * to the admitted body, or NULL if `out` holds a rejection. */
struct doc *admission_update(struct world *w, const struct actor *a, const struct command *c,
                             struct doc *body, struct decision *out);

/* Runs only the built-in mutating plugins, which come before mutating webhooks and policies. `body` may be a whole
 * document and need not be valid. Returns a new reference, or NULL if `out` holds a rejection. */
struct doc *admission_mutate(struct world *w, const struct actor *a, enum rule_operation operation,
                             struct doc *body, struct mp status, struct decision *out);

/* Reserves the quota, Service addresses, node ports and pod ranges that a decided command uses. They stay reserved
 * until the command's events are folded or are known to have failed. */
void admission_hold(struct admission *a, struct command *c, const struct decision *d);
/* Reserves addresses, node ports and pod ranges, but no quota, while the command waits for validating webhooks and
 * policies. */
void admission_reserve(struct admission *a, struct command *c, const struct decision *d);
void admission_release(struct command *c);

struct rule_index *admission_rules(struct admission *a);
const struct role_journal *admission_roles(const struct admission *a);
const struct node_ranges *admission_node_ranges(const struct admission *a);

struct quotas;
/* Returns the quota accounting, for the controller that writes the status of ResourceQuotas. */
struct quotas *admission_quotas(struct admission *a);
