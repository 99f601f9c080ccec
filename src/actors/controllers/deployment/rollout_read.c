/* Reads a Deployment and its ReplicaSets into a struct rollout. */
#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/deployment/deployment_internal.h"
#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/scalar/int_or_percent.h"

static int64_t annotated_number(const struct object *o, const char *key, int64_t otherwise)
{
    uint64_t n;
    return str_to_u64(body_annotation(o->body, key), &n) && n < INT64_MAX ? (int64_t)n : otherwise;
}

static bool has_observed(const struct object *set)
{
    return mp_i64(status_path(set->status, "observedGeneration"), 0) >= set->generation;
}

int64_t rollout_set_revision(const struct object *set)
{
    return annotated_number(set, REVISION_ANNOTATION, 0);
}

bool rollout_set_is_idle(const struct object *set)
{
    static const char *const counts[] = {"replicas", "readyReplicas", "availableReplicas"};
    for (size_t i = 0; i < COUNT_OF(counts); i++)
        if (mp_i64(status_path(set->status, counts[i]), 0)) return false;
    return !set->deleted_s && has_observed(set) &&
           !mp_i64(status_path(set->status, "terminatingReplicas"), 1) &&
           !mp_items(status_path(set->status, "conditions")).left &&
           !mp_i64(doc_path(set->body, "spec.replicas"), 1);
}

/* The status may lag behind the pods, so this function assumes the worst case. Of the status and spec.replicas, it
 * takes the higher value as the number of pods and the lower value as the number of available pods. */
struct rollout_set rollout_read_set(struct object *o)
{
    int64_t size = mp_i64(doc_path(o->body, "spec.replicas"), 1);
    int64_t pods = mp_i64(status_path(o->status, "replicas"), 0);
    int64_t available = mp_i64(status_path(o->status, "availableReplicas"), 0);
    return (struct rollout_set){
        .object = o,
        .age = o->id->created_revision,
        .revision = rollout_set_revision(o),
        .size = size,
        .wanted = size,
        .pods = pods > size ? pods : size,
        .available = available < size ? available : size,
        .scaled_for = annotated_number(o, DESIRED_REPLICAS_ANNOTATION, -1),
        .scaled_max = annotated_number(o, MAX_REPLICAS_ANNOTATION, -1),
    };
}

static void read_limits(struct rollout *r, const struct doc *body)
{
    struct mp strategy = doc_path(body, "spec.strategy");
    r->replicas = mp_i64(doc_path(body, "spec.replicas"), 1);
    r->paused = mp_bool(doc_path(body, "spec.paused"), false);
    r->recreate = mp_is(mp_get(strategy, "type"), "Recreate");
    if (r->recreate) return;
    struct mp limits = mp_get(strategy, "rollingUpdate");
    r->surge = int_or_percent(mp_get(limits, "maxSurge"), r->replicas, true);
    r->unavailable = int_or_percent(mp_get(limits, "maxUnavailable"), r->replicas, false);
    /* With both limits at 0, the rollout could never advance. */
    if (!r->surge && !r->unavailable) r->unavailable = 1;
    if (r->unavailable > r->replicas) r->unavailable = r->replicas;
}

/* Stores the template in `out` and returns it, without the hash label that only ReplicaSets have. */
static struct mp without_hash(struct mp template, struct buf *out)
{
    edit_put(out, template, "metadata.labels." TEMPLATE_HASH_LABEL, (struct str){0});
    return mp_read_buf(out);
}

bool rollout_has_template(const struct object *deployment, const struct doc *set)
{
    buf_auto struct buf one = BUF_INIT, two = BUF_INIT;
    struct mp a = doc_path(deployment->body, "spec.template"), b = doc_path(set, "spec.template");
    return !pod_template_differs(a, b, TEMPLATE_HASH_LABEL) &&
           pod_template_same(without_hash(a, &one), without_hash(b, &two));
}

void rollout_read(struct rollout *r, const struct object *deployment, const struct object_list *old,
                  struct object *current)
{
    *r = (struct rollout){.observed = !current || has_observed(current)};
    read_limits(r, deployment->body);
    r->sets = mem_alloc((old->count + 1) * sizeof *r->sets);
    for (size_t i = 0; i < old->count; i++) {
        r->observed &= has_observed(old->at[i]);
        r->sets[r->count++] = rollout_read_set(old->at[i]);
    }
    r->sets[r->count++] = current ? rollout_read_set(current)
                                  : (struct rollout_set){.scaled_for = -1, .scaled_max = -1};
}

void rollout_free(struct rollout *r)
{
    mem_free(r->sets);
}
