#include "actors/controllers/common/pods.h"
#include "actors/controllers/common/work_batch.h"
#include "actors/controllers/statefulset/statefulset_internal.h"
#include "base/mem.h"
#include "proto/object/containers.h"
#include "proto/scalar/int_or_percent.h"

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

/* Returns whether the pod is Pending or has a waiting container or sidecar, for example during an image pull or after a
 * crash. */
static bool is_idle(const struct object *pod)
{
    if (mp_is(status_path(pod->status, "phase"), "Pending")) return true;
    pod_each_container_status(it, doc_root(pod->status.form), CONTAINERS_OF_TEMPLATE)
        if (mp_path(it.value, "state.waiting").type == MP_MAP) return true;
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
    s->min_ready_s = mp_i64(mp_get(spec, "minReadySeconds"), 0);
    bool rolls = !mp_is(mp_path(spec, "updateStrategy.type"), "OnDelete");
    s->update_from = rolls ? s->current_end : INT64_MAX;
    /* Without a partition, losing pods does not speed up a running rollout: pods below the ordinal that the rollout has
     * reached are recreated with their old revision. */
    if (rolls && partition.type == MP_END)
        s->current_end += tally_get(&s->index->staying, object_name(s->current));
}

/* Marks the pods that have not changed themselves, but are affected by a change since the last reconciliation. */
static void mark_affected(const struct stateful_set *s)
{
    struct stateful_index *x = s->index;
    pod_table_reread(&x->pods, x->first, s->view.first);
    pod_table_reread(&x->pods, x->end, s->view.end);
    pod_table_reread(&x->pods, x->update_from, s->update_from);
    /* The timers only cover a clock that moves forward. */
    if (s->now_s < x->now_s) pod_table_reread(&x->pods, 0, INT64_MAX);
    /* An ordinal may now get another revision, which affects returns_unchanged and whether its pod is valid. */
    if (x->current_revision != s->current->revision) {
        pod_table_reread(&x->pods, 0, INT64_MAX);
        number_set_clear(&x->blocked);
    } else if (s->current != x->revisions.latest && x->current_end != s->current_end) {
        pod_table_reread(&x->pods, x->current_end - 1, s->current_end - 1);
        number_set_clear(&x->blocked);
    }
    x->first = s->view.first;
    x->end = s->view.end;
    x->update_from = s->update_from;
    x->current_end = s->current_end;
    x->current_revision = s->current->revision;
    x->now_s = s->now_s;
}

/* Returns how many seconds the replacement of a finished pod has to wait. The delay makes a pod that its node rejects
 * be replaced every few seconds instead of as fast as it can fail. */
static int64_t rest_s(const struct object *pod, int64_t now_s)
{
    enum { REST_S = 5 };
    int64_t age_s = now_s - pod->id->created_s;
    return pod_is_finished(pod) && age_s >= 0 && age_s < REST_S ? REST_S - age_s : 0;
}

/* Returns whether the pod would be recreated with the old revision that it has. Deleting it because it is unavailable
 * would then repeat forever. Its own deletion lowers current_end by one. */
static bool returns_unchanged(const struct stateful_set *s, const struct stateful_pod *pod)
{
    return pod->row.key < s->current_end - 1 &&
           str_eq(pod_revision_label(pod->row.object), object_name(s->current));
}

static void read_pod(struct stateful_set *s, struct stateful_pod *pod)
{
    struct stateful_index *x = s->index;
    const struct object *o = pod->row.object;
    int64_t left_s = 0, resting_s = rest_s(o, s->now_s);
    bool updated = revisions_is_latest(&x->revisions, pod_revision_label(o));
    pod->finished = pod_is_finished(o);
    pod->resting = resting_s > 0;
    pod->deleting = o->deleted_s != 0;
    /* The Ready condition of a pod that does not run is stale. */
    bool ready = str_is(pod_phase(o), "Running") && pod_is_ready(o);
    pod->available = ready && pod_is_available(o, s->min_ready_s, s->now_s, &left_s);
    pod->outdated = !updated && pod->row.key >= s->update_from &&
                    (pod->available || !returns_unchanged(s, pod));
    pod->idle = is_idle(o);
    stateful_plan_classify(&s->view, pod);
    pod_table_set_group(&x->pods, &pod->row, STATEFUL_READY, ready);
    pod_table_set_group(&x->pods, &pod->row, STATEFUL_AVAILABLE, pod->available);
    pod_table_set_group(&x->pods, &pod->row, STATEFUL_UPDATED, updated && !pod->deleting);
    pod_table_set_group(&x->pods, &pod->row, STATEFUL_UNCHECKED, true);
    if (resting_s && (!left_s || resting_s < left_s)) left_s = resting_s;
    stateful_index_set_timer(x, pod, left_s ? s->now_s + left_s : 0);
}

/* Returns a pod that has changed or whose timer has expired. If there is none, sets s->wait_s and returns NULL. */
static struct stateful_pod *next_to_read(struct stateful_set *s)
{
    struct stateful_pod *pod = pod_table_take_unread(&s->index->pods);
    if (pod || !s->index->timers.count) return pod;
    pod = container_of(tree_first(&s->index->timers), struct stateful_pod, timer);
    if (pod->due_s <= s->now_s) return pod;
    s->wait_s = pod->due_s - s->now_s;
    return NULL;
}

bool stateful_read(struct stateful_set *s)
{
    const struct revisions *revisions = &s->index->revisions;
    s->current =
        revisions_find(revisions, mp_str(status_path(s->object->status, "currentRevision")));
    if (!s->current) s->current = revisions->latest;
    s->now_s = controller_wall_s(s->controller->reconciler.system);
    s->view.pods = &s->index->pods;
    read_strategy(s);
    mark_affected(s);
    struct work_batch batch = {.item = s->item};
    for (struct stateful_pod *pod; (pod = next_to_read(s));) {
        read_pod(s, pod);
        if (work_batch_yields(&batch)) return false;
    }
    return true;
}
