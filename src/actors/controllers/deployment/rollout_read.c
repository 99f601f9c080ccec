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

/* The status may lag behind the pods, so this function assumes the worst case. Of the status and spec.replicas, it
 * takes the higher value as the number of pods and the lower value as the number of available pods. */
static struct rollout_set read_set(struct object *o)
{
    int64_t size = mp_i64(doc_path(o->body, "spec.replicas"), 1);
    int64_t pods = mp_i64(status_path(o->status, "replicas"), 0);
    int64_t available = mp_i64(status_path(o->status, "availableReplicas"), 0);
    return (struct rollout_set){
        .object = o,
        .age = o->id->created_revision,
        .revision = annotated_number(o, REVISION_ANNOTATION, 0),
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

/* Stores spec.template in `out` and returns it, without the hash label that only ReplicaSets have. */
static struct mp template_of(const struct doc *body, struct buf *out)
{
    buf_clear(out);
    edit_put(out, doc_path(body, "spec.template"), "metadata.labels." TEMPLATE_HASH_LABEL,
             (struct str){0});
    return mp_read_buf(out);
}

bool rollout_has_template(const struct object *deployment, const struct doc *set)
{
    buf_auto struct buf one = BUF_INIT, two = BUF_INIT;
    return pod_template_same(template_of(deployment->body, &one), template_of(set, &two));
}

/* Returns the index of the current ReplicaSet, or list->count if there is none. If several have the Deployment's
 * template, the oldest wins, and the name breaks ties within one second. The Kubernetes controller makes the same
 * choice. */
static size_t find_current(const struct object *deployment, const struct object_list *list)
{
    buf_auto struct buf one = BUF_INIT, two = BUF_INIT;
    struct mp template = template_of(deployment->body, &one);
    size_t found = list->count;
    for (size_t i = 0; i < list->count; i++) {
        const struct ident *id = list->at[i]->id;
        if (found < list->count && (id->created_s > list->at[found]->id->created_s ||
                                    strcmp(id->name, list->at[found]->id->name) > 0))
            continue;
        if (pod_template_same(template, template_of(list->at[i]->body, &two))) found = i;
    }
    return found;
}

void rollout_read(struct rollout *r, const struct object *deployment,
                  const struct object_list *list)
{
    *r = (struct rollout){.observed = true};
    read_limits(r, deployment->body);
    r->sets = mem_alloc((list->count + 1) * sizeof *r->sets);
    size_t at = find_current(deployment, list);
    for (size_t i = 0; i < list->count; i++) {
        r->observed &= has_observed(list->at[i]);
        if (i != at) r->sets[r->count++] = read_set(list->at[i]);
    }
    r->sets[r->count++] = at < list->count
                              ? read_set(list->at[at])
                              : (struct rollout_set){.scaled_for = -1, .scaled_max = -1};
}

void rollout_free(struct rollout *r)
{
    mem_free(r->sets);
}
