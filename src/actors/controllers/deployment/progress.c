/* Computes a Deployment's Progressing condition, which reports whether a rollout is advancing, is complete, or has
 * exceeded its deadline. */
#include "actors/controllers/deployment/deployment_internal.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

#include <stdio.h>

static const char progressing[] = "Progressing";

static bool has_reason(const struct doc *status, const char *reason)
{
    return mp_is(mp_get(doc_condition(status, progressing), "reason"), reason);
}

static int64_t count(const struct doc *status, const char *field)
{
    return mp_i64(doc_path(status, field), 0);
}

/* Sets the Progressing condition. The message names the current ReplicaSet, or the Deployment if there is none yet. If
 * `again` is set, the condition's time is updated even if it already has this reason. */
static struct doc *note(const struct object *deployment, const struct rollout *r,
                        struct doc *status, const char *value, const char *reason, const char *what,
                        bool again, int64_t now_s)
{
    const struct object *set = rollout_current(r)->object;
    char text[512];
    snprintf(text, sizeof text, "%s \"%s\" %s", set ? "ReplicaSet" : "Deployment",
             (set ? set : deployment)->id->name, what);
    if (!again)
        return deployment_condition(status, progressing, value, str_of(reason), str_of(text),
                                    now_s);
    return deployment_renew_condition(status, progressing, value, str_of(reason), str_of(text),
                                      now_s);
}

/* Records pausing and resuming, because the progress deadline does not run while a Deployment is paused. */
static struct doc *note_pause(struct doc *status, bool paused, int64_t now_s)
{
    bool was_paused = has_reason(status, "DeploymentPaused");
    if (paused == was_paused || has_reason(status, "ProgressDeadlineExceeded")) return status;
    if (paused)
        return deployment_condition(status, progressing, "Unknown", STR("DeploymentPaused"),
                                    STR("Deployment is paused"), now_s);
    return deployment_condition(status, progressing, "Unknown", STR("DeploymentResumed"),
                                STR("Deployment is resumed"), now_s);
}

/* Returns whether this rollout created the current ReplicaSet. In that case, the Deployment does not have the
 * ReplicaSet's revision number yet, and the ReplicaSet has never had another one. */
static bool is_new(const struct object *deployment, const struct rollout_set *current)
{
    struct str revision = body_annotation(current->object->body, REVISION_ANNOTATION);
    return !str_eq(revision, body_annotation(deployment->body, REVISION_ANNOTATION)) &&
           !body_annotation(current->object->body, REVISION_HISTORY_ANNOTATION).n &&
           current->age > deployment->id->created_revision;
}

bool progress_begins_rollback(const struct object *deployment, const struct rollout *r)
{
    const struct rollout_set *current = rollout_current(r);
    return current->object && !is_new(deployment, current) &&
           !str_eq(body_annotation(current->object->body, REVISION_ANNOTATION),
                   body_annotation(deployment->body, REVISION_ANNOTATION));
}

static struct doc *note_replica_set(struct doc *status, const struct rollout_set *current,
                                    bool found, int64_t now_s)
{
    char text[512];
    snprintf(text, sizeof text, "%s new replica set \"%s\"", found ? "Found" : "Created",
             current->object->id->name);
    return deployment_condition(status, progressing, "True",
                                found ? STR("FoundNewReplicaSet") : STR("NewReplicaSetCreated"),
                                str_of(text), now_s);
}

bool progress_is_complete(const struct rollout *r, const struct doc *status)
{
    return !r->halted && count(status, "updatedReplicas") == r->replicas &&
           count(status, "replicas") == r->replicas &&
           count(status, "availableReplicas") == r->replicas;
}

static bool has_old_pods(const struct doc *status)
{
    return count(status, "replicas") != count(status, "updatedReplicas");
}

static bool has_moved(const struct doc *before, const struct doc *now)
{
    return count(now, "updatedReplicas") > count(before, "updatedReplicas") ||
           count(now, "readyReplicas") > count(before, "readyReplicas") ||
           count(now, "availableReplicas") > count(before, "availableReplicas") ||
           count(now, "replicas") - count(now, "updatedReplicas") <
               count(before, "replicas") - count(before, "updatedReplicas");
}

/* Returns the number of seconds until the progress deadline, which is negative if the deadline has passed. */
static int64_t seconds_left(const struct doc *status, int64_t deadline_s, int64_t now_s)
{
    int64_t us;
    struct mp last = mp_get(doc_condition(status, progressing), "lastUpdateTime");
    return time_parse(mp_str(last), &us) ? us / 1000000 + deadline_s - now_s : deadline_s;
}

static struct doc *note_progress(const struct object *deployment, const struct rollout *r,
                                 struct doc *status, int64_t deadline_s, int64_t now_s,
                                 int64_t *check_s)
{
    bool was_complete = has_reason(status, "NewReplicaSetAvailable");
    const struct doc *before = status_doc(deployment->status);
    /* The stored status is checked too, because under load it may be the only one that showed a quick rollback. */
    if (was_complete && !has_old_pods(status) && !has_old_pods(before)) return status;
    if (progress_is_complete(r, status))
        return note(deployment, r, status, "True", "NewReplicaSetAvailable",
                    "has successfully progressed.", was_complete, now_s);
    if (!r->halted && has_moved(before, status)) {
        *check_s = deadline_s + 1;
        return note(deployment, r, status, "True", "ReplicaSetUpdated", "is progressing.", true,
                    now_s);
    }
    if (was_complete || has_reason(status, "ProgressDeadlineExceeded") ||
        doc_condition(status, progressing).type == MP_END)
        return status;
    int64_t left_s = seconds_left(status, deadline_s, now_s);
    if (left_s < 0)
        return note(deployment, r, status, "False", "ProgressDeadlineExceeded",
                    "has timed out progressing.", false, now_s);
    *check_s = left_s + 1;
    return status;
}

struct doc *progress_update(const struct object *deployment, const struct rollout *r,
                            struct doc *status, int64_t now_s, int64_t *check_s)
{
    const struct rollout_set *current = rollout_current(r);
    int64_t deadline_s =
        mp_i64(doc_path(deployment->body, "spec.progressDeadlineSeconds"), INT32_MAX);
    if (deadline_s == INT32_MAX) return status_without_condition(status, progressing);
    status = note_pause(status, r->paused, now_s);
    if (r->paused) return status;
    bool first = doc_condition(status, progressing).type == MP_END;
    if (current->object && (first || is_new(deployment, current))) {
        status = note_replica_set(status, current, first && !is_new(deployment, current), now_s);
        if (!r->observed || !progress_is_complete(r, status)) {
            *check_s = deadline_s + 1;
            return status;
        }
    }
    return note_progress(deployment, r, status, deadline_s, now_s, check_s);
}
