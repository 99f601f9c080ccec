/* Admission: what Kubernetes' API server adds to new objects, and what it refuses them for.
 *
 * It is a part of deciding, and pure over the committed world: the objects of clients and of
 * controllers pass through it alike, and nothing can change between the check and the decision. A
 * table of plugins runs in order (admission.c); each sees the body as the one before left it.
 *
 * The result for a pod's body is cached for its namespace until something changes that it depends
 * on: ten thousand pods of one template are admitted once. Belongs to the system that decides
 * (system.c); core thread only. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ADMISSION_H
#define LOGSHIP_ACTORS_ADMISSION_ADMISSION_H

#include "actors/objects/command/decision.h"
#include "kube/admission/webhook/rules.h"

struct admission;
struct ip_range;
struct role_journal;
struct rule_filter;
struct rule_index;
struct token_issuer;

struct admission_options {
    struct world *world;               /* that it subscribes to */
    const struct token_issuer *issuer; /* NULL: no tokens, and pods need no service account */
    struct rule_filter *rule_filter;   /* or NULL */
    const struct ip_range *pod_ranges; /* see node_ranges.h */
    unsigned pod_range_count;
    const struct ip_range *service_ranges; /* one of each family, at least one */
    unsigned service_range_count;
};
struct admission *admission_new(const struct admission_options *options);
void admission_free(struct admission *a);
void admission_forget(struct admission *a); /* the bodies that it remembers, after an erasure */

/* Pod Security is enforced and webhooks are asked, unless a master of an earlier build takes writes, too. */
void admission_set_security(struct admission *a, bool enforced);

/* The initial status of an object with this admitted body; a new reference or NULL. */
typedef struct doc *initial_status_fn(const struct command *c, const struct doc *body);

/* Admits the body of a new object; takes over the reference. True: the caller owns *out_body and
 * *out_status. False: `out` holds the refusal. */
bool admission_create(struct world *w, const struct actor *a, const struct command *c,
                      struct doc *body, initial_status_fn *first, struct doc **out_body,
                      struct doc **out_status, struct decision *out);
/* Likewise for the body that replaces the actor's. NULL: refused. */
struct doc *admission_update(struct world *w, const struct actor *a, const struct command *c,
                             struct doc *body, struct decision *out);

/* Runs only the plugins that change an object, which come before mutating webhooks and policies. `body` may be a whole
 * document, and need not be valid. Returns a new reference, or NULL if `out` holds a refusal. */
struct doc *admission_mutate(struct world *w, const struct actor *a, enum rule_operation operation,
                             struct doc *body, struct mp status, struct decision *out);

/* A decided command counts against quotas and holds the numbers of its Service until its events are
 * folded, or are known to have failed. */
void admission_hold(struct admission *a, struct command *c, const struct decision *d);
/* Holds only the numbers, while the command waits for the validating phase. */
void admission_reserve(struct admission *a, struct command *c, const struct decision *d);
void admission_release(struct command *c);

struct rule_index *admission_rules(struct admission *a);
const struct role_journal *admission_roles(const struct admission *a);

struct quotas;
struct quotas *
admission_quotas(struct admission *a); /* for the controller that writes their status */

#endif
