/* Computes the status of a Deployment, which consists of totals over its ReplicaSets and of conditions. */
#include "actors/controllers/deployment/deployment_internal.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

struct doc *deployment_renew_condition(struct doc *status, const char *type, const char *value,
                                       struct str reason, struct str message, int64_t now_s)
{
    struct doc *set = status_with_condition(status, type, str_of(value), reason, message, now_s,
                                            "lastUpdateTime");
    struct doc *others = status_without_condition(status, type);
    struct doc *next = replace_field(
        others, FIELD_ARRAY("conditions", FIELD_ITEMS_OF(doc_path(others, "conditions")),
                            FIELD_VALUE(NULL, doc_condition(set, type))));
    doc_unref(set);
    return next;
}

struct doc *deployment_condition(struct doc *status, const char *type, const char *value,
                                 struct str reason, struct str message, int64_t now_s)
{
    struct mp old = doc_condition(status, type);
    if (mp_is(mp_get(old, "status"), value) && str_eq(mp_str(mp_get(old, "reason")), reason))
        return status;
    return deployment_renew_condition(status, type, value, reason, message, now_s);
}

/* --- counts --- */

static int64_t sum(const struct rollout *r, const char *field)
{
    int64_t n = 0;
    for (size_t i = 0; i < r->count; i++)
        if (r->sets[i].object) n += mp_i64(status_path(r->sets[i].object->status, field), 0);
    return n;
}

/* Returns whether every ReplicaSet reports how many of its pods are terminating. A ReplicaSet does not if it has no
 * status yet, or if an older version wrote its status. */
static bool knows_terminating(const struct rollout *r)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct object *set = r->sets[i].object;
        if (set && status_path(set->status, "terminatingReplicas").type == MP_END) return false;
    }
    return true;
}

static struct record_field positive(const char *name, int64_t n)
{
    return FIELD_IF(n > 0, FIELD_INT(name, n));
}

static struct doc *status_counts(const struct object *deployment, const struct rollout *r)
{
    const struct object *current = rollout_current(r)->object;
    int64_t unavailable = -sum(r, "availableReplicas");
    for (size_t i = 0; i < r->count; i++) unavailable += r->sets[i].size;
    int64_t updated = current ? mp_i64(status_path(current->status, "replicas"), 0) : 0;
    struct mp old = doc_root(status_doc(deployment->status));
    return RECORD_DOC(positive("observedGeneration", deployment->generation),
                      positive("replicas", sum(r, "replicas")),
                      positive("updatedReplicas", updated),
                      positive("readyReplicas", sum(r, "readyReplicas")),
                      positive("availableReplicas", sum(r, "availableReplicas")),
                      positive("unavailableReplicas", unavailable),
                      positive("collisionCount", mp_i64(mp_get(old, "collisionCount"), 0)),
                      FIELD_IF(knows_terminating(r),
                               FIELD_INT("terminatingReplicas", sum(r, "terminatingReplicas"))),
                      FIELD_COPY("conditions", old));
}

/* --- conditions --- */

static struct doc *note_availability(struct doc *status, const struct rollout *r, int64_t now_s)
{
    if (mp_i64(doc_path(status, "availableReplicas"), 0) >= r->replicas - r->unavailable)
        return deployment_condition(status, "Available", "True", STR("MinimumReplicasAvailable"),
                                    STR("Deployment has minimum availability."), now_s);
    return deployment_condition(status, "Available", "False", STR("MinimumReplicasUnavailable"),
                                STR("Deployment does not have minimum availability."), now_s);
}

/* Copies the ReplicaFailure condition from a ReplicaSet that fails to create pods. The current ReplicaSet takes
 * precedence. */
static struct doc *note_failure(struct doc *status, const struct rollout *r, int64_t now_s)
{
    for (size_t i = r->count; i--;) {
        const struct object *set = r->sets[i].object;
        struct mp failure = set ? status_condition(set->status, "ReplicaFailure") : (struct mp){0};
        if (!mp_is(mp_get(failure, "status"), "True")) continue;
        return deployment_condition(status, "ReplicaFailure", "True",
                                    mp_str(mp_get(failure, "reason")),
                                    mp_str(mp_get(failure, "message")), now_s);
    }
    return status_without_condition(status, "ReplicaFailure");
}

struct doc *deployment_status(const struct object *deployment, const struct rollout *r,
                              int64_t now_s, int64_t *check_s)
{
    struct doc *status = status_counts(deployment, r);
    status = note_availability(status, r, now_s);
    status = progress_update(deployment, r, status, now_s, check_s);
    return r->halted ? status : note_failure(status, r, now_s);
}
