/* Inside the controller of Deployments.
 *
 * deployment.c takes the deployments that need work from the queue, and carries out one step for
 * each. What a step is made of:
 *   rollout_read.c     reads the deployment and its replica sets as numbers (rollout.h)
 *   rollout_plan.c     decides the sizes of the replica sets
 *   replica_set.c      writes the replica sets' bodies: sizes, annotations, new ones
 *   halt.c             stops a rollout whose replica sets admission changes
 *   deployment_status.c, progress.c   the deployment's status and its conditions */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_DEPLOYMENT_DEPLOYMENT_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_DEPLOYMENT_DEPLOYMENT_INTERNAL_H

#include "actors/controllers/common/dependents.h"
#include "actors/controllers/deployment/rollout.h"

#define REVISION_ANNOTATION         "deployment.kubernetes.io/revision"
#define REVISION_HISTORY_ANNOTATION "deployment.kubernetes.io/revision-history"
#define DESIRED_REPLICAS_ANNOTATION "deployment.kubernetes.io/desired-replicas"
#define MAX_REPLICAS_ANNOTATION     "deployment.kubernetes.io/max-replicas"
#define HALT_REASON                 "TemplateChangedByAdmission"
#define TEMPLATE_HASH_LABEL         "pod-template-hash"

static inline struct str body_annotation(const struct doc *body, const char *key)
{
    return mp_str(mp_get(doc_path(body, "metadata.annotations"), key));
}

/* rollout_read.c: `list` are the deployment's replica sets, oldest first. */
void rollout_read(struct rollout *r, const struct object *deployment,
                  const struct object_list *list);
void rollout_free(struct rollout *r);
#define rollout_auto __attribute__((cleanup(rollout_free))) struct rollout

/* Whether the body of a replica set has the deployment's template. */
bool rollout_has_template(const struct object *deployment, const struct doc *set);

/* halt.c: the message for the condition ReplicaFailure, from the result that has the changed replica set. */
void halt_put_message(struct world *w, const struct object *deployment, const struct result *result,
                      struct buf *out);
bool halt_is_noted(const struct object *deployment);
/* It is noted, and another attempt would end in the same way. */
bool halt_holds(struct world *w, const struct object *deployment);
bool halt_depends_on(const struct kind *kind);

/* replica_set.c: each returns a new reference. */

/* The body of the current replica set, which does not exist yet. */
struct doc *replica_set_new(const struct object *deployment, const struct rollout *r,
                            const char *hash);
/* The body of an existing one with its wanted size and its annotations. */
struct doc *replica_set_next(const struct object *deployment, const struct rollout *r,
                             const struct rollout_set *s);

/* deployment_status.c: the status that follows from the replica sets. *check_s: in how many seconds
 * the progress must be checked again, 0: not. */
struct doc *deployment_status(const struct object *deployment, const struct rollout *r,
                              int64_t now_s, int64_t *check_s);

/* Both take over the reference to the status, and return it with a condition.
 * deployment_condition keeps one that has the same value and reason already, as Kubernetes does. */
struct doc *deployment_condition(struct doc *status, const char *type, const char *value,
                                 struct str reason, struct str message, int64_t now_s);
/* The same, even if status and reason stay. As in Kubernetes, the newest condition is the last one. */
struct doc *deployment_renew_condition(struct doc *status, const char *type, const char *value,
                                       struct str reason, struct str message, int64_t now_s);
/* progress.c: Progressing. */
struct doc *progress_update(const struct object *deployment, const struct rollout *r,
                            struct doc *status, int64_t now_s, int64_t *check_s);
/* All pods are of the current template and available. */
bool progress_is_complete(const struct rollout *r, const struct doc *status);

#endif
