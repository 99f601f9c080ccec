#include "transfer/undo/stale_pod.h"

#include "base/mem.h"
#include "history/versions/members.h"
#include "kube/apply/difference.h"
#include "kube/references/references.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

bool listed_pod_is_ready(struct mp pod)
{
    for (struct mp_iter it = mp_items(mp_path(pod, "status.conditions")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "type"), "Ready"))
            return mp_is(mp_get(it.value, "status"), "True");
    return false;
}

bool listed_pod_is_active(struct mp pod)
{
    struct mp phase = mp_path(pod, "status.phase");
    return !mp_is(phase, "Succeeded") && !mp_is(phase, "Failed") &&
           mp_path(pod, "metadata.deletionTimestamp").type == MP_END;
}

struct pod_workload pod_workload_of(struct mp pod)
{
    struct mp owner = object_controller(pod);
    struct pod_workload w = {mp_str(mp_get(owner, "kind")), mp_str(mp_get(owner, "name"))};
    struct str hash = mp_str(mp_get(mp_path(pod, "metadata.labels"), "pod-template-hash"));
    if (str_is(w.kind, "Node")) return (struct pod_workload){0}; /* It mirrors a static pod. */
    if (!str_is(w.kind, "ReplicaSet") || !hash.n || w.name.n <= hash.n + 1 ||
        !str_eq((struct str){w.name.p + w.name.n - hash.n, hash.n}, hash))
        return w;
    return (struct pod_workload){STR("Deployment"), {w.name.p, w.name.n - hash.n - 1}};
}

/* Returns whether `time`, which is from the pod, is after the step's first reverted change. Such times have whole
 * seconds, so the pod's revision decides within a second, as far as it can. */
static bool is_after_change(const struct undo_step *step, struct mp pod, struct mp time)
{
    uint64_t revision = 0;
    return str_to_u64(mp_str(mp_path(pod, "metadata.resourceVersion")), &revision) &&
           time_parse_s(mp_str(time)) >= time_parse_s(mp_str(mp_get(step->planned, "time"))) &&
           revision > (uint64_t)mp_i64(mp_at(mp_get(step->planned, "revisions"), 0), INT64_MAX);
}

static bool was_created_after_change(const struct undo_step *step, struct mp pod)
{
    return is_after_change(step, pod, mp_path(pod, "metadata.creationTimestamp"));
}

/* ---- ConfigMaps and Secrets */

/* Returns whether the step changes this key, or any key if it is empty. */
static bool changes_key(const struct undo_step *step, struct str key)
{
    static const char *const maps[] = {"data", "binaryData"};
    for (size_t i = 0; i < COUNT_OF(maps); i++) {
        struct mp now = mp_get(step->now, maps[i]), wanted = mp_get(step->wanted, maps[i]);
        if (key.n ? !values_same(mp_get_str(now, key), mp_get_str(wanted, key))
                  : !values_same(now, wanted))
            return true;
    }
    return step->action == UNDO_DELETE; /* The plan omits the values of a Secret that it deletes. */
}

static bool is_of_config(const struct undo_step *step)
{
    return undo_step_is_of(step, "configmaps") || undo_step_is_of(step, "secrets");
}

struct read_search {
    const struct undo_step *step;
    struct mp mount;
    const char *how;
};

static bool is_fixed_mount(struct mp mount)
{
    return mp_str(mp_get(mount, "subPath")).n || mp_str(mp_get(mount, "subPathExpr")).n;
}

static void note_read(void *search, const struct named_reference *r)
{
    struct read_search *s = search;
    if (s->how || !undo_step_is_of(s->step, r->resource) || !str_is(r->name, s->step->name)) return;
    /* Unless `items` renames the files, a subPath is a key. */
    struct str file =
        mp_get(r->source, "items").count ? (struct str){0} : mp_str(mp_get(s->mount, "subPath"));
    if (r->use == REFERENCE_ENV_FROM) s->how = "envFrom";
    if (r->use == REFERENCE_ENV && changes_key(s->step, mp_str(mp_get(r->source, "key"))))
        s->how = "env";
    if (r->use == REFERENCE_FILES && changes_key(s->step, file))
        s->how = is_fixed_mount(s->mount) ? "subPath" : "a volume";
}

/* Returns how the container got a changed value, or NULL. Files in ordinary mounts are updated in place, so they count
 * only for a pod that is not ready, whose program has evidently not recovered by reading them again. */
static const char *how_read(const struct undo_step *step, struct mp pod, struct mp container)
{
    struct read_search s = {.step = step};
    references_in_container(container, note_read, &s);
    for (struct mp_iter it = mp_items(mp_get(container, "volumeMounts")); mp_iter_next(&it);) {
        s.mount = it.value;
        if (!is_fixed_mount(s.mount) && listed_pod_is_ready(pod)) continue;
        for (struct mp_iter volume = mp_items(mp_path(pod, "spec.volumes")); mp_iter_next(&volume);)
            if (mp_same(mp_get(volume.value, "name"), mp_get(s.mount, "name")))
                references_in_volume(volume.value, note_read, &s);
    }
    return s.how;
}

/* A container that has never started holds no value, and its node tries again within seconds. */
static bool started_after_change(const struct undo_step *step, struct mp pod, struct mp statuses,
                                 struct mp container)
{
    static const char *const starts[] = {"state.running.startedAt", "state.terminated.startedAt",
                                         "lastState.terminated.startedAt"};
    for (struct mp_iter it = mp_items(statuses); mp_iter_next(&it);) {
        if (!values_same(mp_get(it.value, "name"), mp_get(container, "name"))) continue;
        for (size_t i = 0; i < COUNT_OF(starts); i++)
            if (is_after_change(step, pod, mp_path(it.value, starts[i]))) return true;
        return mp_is(mp_path(it.value, "state.waiting.reason"), "CrashLoopBackOff");
    }
    return false;
}

static bool has_read_source(const struct undo_step *step, struct mp pod, struct buf *reason)
{
    static const struct {
        const char *containers, *statuses;
    } lists[] = {{.containers = "spec.containers", .statuses = "status.containerStatuses"},
                 {.containers = "spec.initContainers", .statuses = "status.initContainerStatuses"}};
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        for (struct mp_iter it = mp_items(mp_path(pod, lists[i].containers)); mp_iter_next(&it);) {
            const char *how = how_read(step, pod, it.value);
            if (!how || !started_after_change(step, pod, mp_path(pod, lists[i].statuses), it.value))
                continue;
            buf_printf(reason, "read %s %s through %s", step->type->kind, step->name, how);
            return true;
        }
    return false;
}

/* ---- Admission */

static bool is_mutating_admission(const struct undo_step *step)
{
    const struct str pods = STR("pods"), all = STR("*"), everything = STR("*/*");
    if (strcmp(step->type->group, "admissionregistration.k8s.io") != 0 ||
        !str_starts(str_of(step->type->resource), "mutating"))
        return false;
    struct mp object = step->now.type == MP_END ? step->wanted : step->now;
    return str_ends(str_of(step->type->resource), "bindings") || value_mentions(object, pods) ||
           value_mentions(object, all) || value_mentions(object, everything);
}

/* Returns whether the cluster itself makes this difference between a template and its pods. */
static bool is_usual_difference(const struct difference *d)
{
    static const char *const usual[] = {"spec.nodeName",
                                        "spec.priority",
                                        "spec.preemptionPolicy",
                                        "spec.serviceAccount",
                                        "spec.enableServiceLinks",
                                        "spec.tolerations",
                                        "spec.hostname",
                                        "spec.subdomain",
                                        "spec.imagePullSecrets",
                                        "spec.volumes",
                                        "spec.overhead"};
    mem_auto char *path = mem_strndup(d->path.p, d->path.n);
    for (size_t i = 0; i < COUNT_OF(usual); i++)
        if (str_starts(d->path, usual[i])) return true;
    if (d->before.type != MP_END) return false;
    return str_starts(d->path, "metadata") || strstr(path, ".resources.requests") ||
           value_mentions(d->after, STR("/var/run/secrets/kubernetes.io/serviceaccount")) ||
           value_mentions(d->after,
                          STR("metadata.name")); /* A DaemonSet pins each pod to its node. */
}

static void note_mutation(void *ctx, const struct difference *d)
{
    struct buf *first = ctx;
    if (!first->len && !is_usual_difference(d)) buf_append(first, d->path.p, d->path.n);
}

/* The pod does not record which webhook or policy changed it, so any change since the step's counts. If nothing can be
 * compared, or the step brings back a mutation that the pod has missed, only a pod that is not ready counts. */
static bool was_mutated(const struct undo_step *step, struct mp pod, struct mp template,
                        struct buf *reason)
{
    buf_auto struct buf bare = BUF_INIT, path = BUF_INIT;
    record_write(&bare, RECORD(FIELD_COPY("metadata", pod), FIELD_COPY("spec", pod)));
    if (template.type != MP_END)
        difference_each(type_by_name("core.v1.Pod"), template, mp_read_buf(&bare), note_mutation,
                        &path);
    bool unknown = template.type == MP_END || step->action == UNDO_CREATE;
    if (!path.len && (!unknown || listed_pod_is_ready(pod))) return false;
    buf_printf(reason, "was admitted after the change of %s %s", step->type->kind, step->name);
    if (path.len) buf_printf(reason, ", and differs from its template in %s", path.data);
    return true;
}

/* ---- Templates */

static bool reverts_template(const struct undo_step *step)
{
    return step->action == UNDO_CHANGE && !values_same(mp_path(step->now, "spec.template"),
                                                       mp_path(step->wanted, "spec.template"));
}

static bool is_workload_of(const struct undo_step *step, struct mp pod)
{
    struct pod_workload w = pod_workload_of(pod);
    return str_is(w.kind, step->type->kind) && str_is(w.name, step->name) &&
           mp_is(mp_path(pod, "metadata.namespace"), step->ns);
}

/* A StatefulSet waits for a pod to be ready before it replaces it, and ReplicaSets never replace their pods. */
bool undo_step_rolls_pod(const struct undo_step *step, struct mp pod)
{
    if (!is_workload_of(step, pod)) return false;
    if (step->action == UNDO_DELETE || step->action == UNDO_REPLACE) return true;
    if (!reverts_template(step) ||
        mp_is(mp_path(step->wanted, "spec.updateStrategy.type"), "OnDelete"))
        return false;
    return undo_step_is_of(step, "deployments.apps") || undo_step_is_of(step, "daemonsets.apps") ||
           (undo_step_is_of(step, "statefulsets.apps") && listed_pod_is_ready(pod));
}

bool undo_step_reaches_pods(const struct undo_step *step)
{
    if (step->action == UNDO_NONE || undo_step_helm_release(step).n) return false;
    if (is_of_config(step)) return changes_key(step, (struct str){0});
    return undo_step_is_of(step, "limitranges") || is_mutating_admission(step) ||
           (reverts_template(step) && !undo_step_is_of(step, "deployments.apps"));
}

bool undo_pod_is_stale(const struct undo_step *step, struct mp pod, pod_template_fn *template_of,
                       void *ctx, struct buf *reason)
{
    if (*step->ns && !mp_is(mp_path(pod, "metadata.namespace"), step->ns)) return false;
    if (is_of_config(step)) return has_read_source(step, pod, reason);
    if (!was_created_after_change(step, pod)) return false;
    if (is_mutating_admission(step)) return was_mutated(step, pod, template_of(ctx, pod), reason);
    if (undo_step_is_of(step, "limitranges")) {
        struct mp note = mp_get(mp_path(pod, "metadata.annotations"), "kubernetes.io/limit-ranger");
        if (note.type == MP_END || step->action == UNDO_CREATE) return false;
        buf_printf(reason, "got its resources from LimitRange %s", step->name);
        return true;
    }
    if (!is_workload_of(step, pod)) return false;
    buf_printf(reason, "was created from the undone template of %s %s", step->type->kind,
               step->name);
    return true;
}
