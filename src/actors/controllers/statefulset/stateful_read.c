#include "actors/controllers/common/pods.h"
#include "actors/controllers/statefulset/statefulset_internal.h"
#include "base/mem.h"
#include "proto/scalar/int_or_percent.h"

#include <stdlib.h>

int64_t stateful_ordinal(const struct object *set, const struct object *pod)
{
    struct str name = object_name(pod), set_name = object_name(set);
    uint64_t ordinal;
    if (!str_starts(name, set->id->name) || name.n < set_name.n + 2 || name.p[set_name.n] != '-')
        return -1;
    struct str digits = {name.p + set_name.n + 1, name.n - set_name.n - 1};
    bool plain = digits.p[0] != '0' || digits.n == 1;
    if (!plain || !str_to_u64(digits, &ordinal) || ordinal > INT32_MAX) return -1;
    return (int64_t)ordinal;
}

static struct str label_of(const struct object *pod)
{
    return mp_str(mp_get(object_labels(pod), REVISION_LABEL));
}

/* Returns whether the pod is Pending or has a waiting container or sidecar, for example during an image pull or after a
 * crash. */
static bool is_idle(const struct object *pod)
{
    static const char *const lists[] = {"containerStatuses", "initContainerStatuses"};
    if (mp_is(status_path(pod->status, "phase"), "Pending")) return true;
    for (unsigned i = 0; i < 2; i++) {
        struct mp containers = status_path(pod->status, lists[i]);
        for (struct mp_iter it = mp_items(containers); mp_iter_next(&it);)
            if (mp_path(it.value, "state.waiting").type == MP_MAP) return true;
    }
    return false;
}

static void read_strategy(struct stateful_set *s)
{
    struct mp spec = doc_path(s->object->body, "spec");
    struct mp rolling = mp_path(spec, "updateStrategy.rollingUpdate");
    struct mp partition = mp_get(rolling, "partition");
    struct stateful_view *v = &s->view;
    int64_t replicas = mp_i64(mp_get(spec, "replicas"), 1);
    v->first = mp_i64(mp_path(spec, "ordinals.start"), 0);
    v->end = v->first + (replicas > 0 ? replicas : 0);
    v->ordered = !mp_is(mp_get(spec, "podManagementPolicy"), "Parallel");
    v->max_unavailable = int_or_percent(mp_get(rolling, "maxUnavailable"), replicas, false);
    if (v->max_unavailable < 1) v->max_unavailable = 1;
    s->current_end = v->first + mp_i64(partition, 0);
}

/* Returns how many seconds the replacement of a finished pod has to wait. The delay makes a pod that its node rejects
 * be replaced every few seconds instead of as fast as it can fail. */
static int64_t rest_s(const struct object *pod, int64_t now_s)
{
    enum { REST_S = 5 };
    int64_t age_s = now_s - pod->id->created_s;
    return pod_is_finished(pod) && age_s >= 0 && age_s < REST_S ? REST_S - age_s : 0;
}

static void wait_for(struct stateful_set *s, int64_t seconds)
{
    if (seconds && (!s->wait_s || seconds < s->wait_s)) s->wait_s = seconds;
}

static void read_pod(struct stateful_set *s, struct object *pod, struct stateful_pod *out)
{
    int64_t min_s = mp_i64(doc_path(s->object->body, "spec.minReadySeconds"), 0);
    int64_t left_s, now_s = controller_wall_s(s->controller->reconciler.system);
    *out = (struct stateful_pod){
        .ordinal = stateful_ordinal(s->object, pod),
        .object = pod,
        .finished = pod_is_finished(pod),
        .resting = rest_s(pod, now_s) > 0,
        .deleting = pod->deleted_s != 0,
        .available = pod_is_available(pod, min_s, now_s, &left_s),
        .idle = is_idle(pod),
    };
    wait_for(s, left_s);
    wait_for(s, rest_s(pod, now_s));
}

static int by_ordinal(const void *left, const void *right)
{
    const struct stateful_pod *a = left, *b = right;
    return a->ordinal < b->ordinal ? -1 : a->ordinal > b->ordinal;
}

/* Determines current_end and which pods are outdated. Without a partition, losing pods does not speed up a running
 * rollout: pods below the ordinal that the rollout has reached are recreated with their old revision. */
static void read_progress(struct stateful_set *s)
{
    struct mp strategy = doc_path(s->object->body, "spec.updateStrategy");
    bool rolling = !mp_is(mp_get(strategy, "type"), "OnDelete");
    bool partitioned = mp_path(strategy, "rollingUpdate.partition").type != MP_END;
    if (rolling && !partitioned)
        for (size_t i = 0; i < s->view.count; i++)
            s->current_end += !s->view.pods[i].deleting &&
                              str_eq(label_of(s->view.pods[i].object), object_name(s->current));
    for (size_t i = 0; i < s->view.count; i++) {
        struct stateful_pod *pod = &s->view.pods[i];
        pod->outdated = rolling && (!partitioned || pod->ordinal >= s->current_end) &&
                        !revisions_is_latest(&s->revisions, label_of(pod->object));
    }
}

void stateful_read(struct stateful_set *s)
{
    struct stateful_view *v = &s->view;
    s->current =
        revisions_find(&s->revisions, mp_str(status_path(s->object->status, "currentRevision")));
    if (!s->current) s->current = s->revisions.latest;
    read_strategy(s);
    object_list_auto pods = dependents_list(&s->controller->pods, s->object);
    v->pods = mem_alloc((pods.count + 1) * sizeof *v->pods);
    for (size_t i = 0; i < pods.count; i++) {
        read_pod(s, pods.at[i], &v->pods[v->count]);
        v->count += v->pods[v->count].ordinal >= 0;
    }
    qsort(v->pods, v->count, sizeof *v->pods, by_ordinal);
    read_progress(s);
}

void stateful_free(struct stateful_set *s)
{
    revisions_free(&s->revisions);
    mem_free(s->view.pods);
}
