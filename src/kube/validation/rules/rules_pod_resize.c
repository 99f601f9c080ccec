/* Validates writes to the pods/resize subresource, which may change only the CPU and memory of a pod and its
 * containers. */
#include "base/mem.h"
#include "kube/validation/rules/rules_internal.h"
#include "proto/object/pod.h"
#include "proto/object/pod_resize.h"

#define ONLY_CPU_AND_MEMORY "only cpu and memory resources are mutable"

/* Returns whether the pod's node supports resizing, which shows in the resources that it reports for a running
 * container. Returns true if no container is running. */
static bool node_reports_resources(struct mp status)
{
    mp_each(it, mp_get(status, "containerStatuses"))
        if (mp_path(it.value, "state.running").type == MP_MAP)
            return mp_get(it.value, "resources").type == MP_MAP;
    return true;
}

static void resize_check_qos(struct checker *c, struct mp spec, struct mp old_pod)
{
    struct str before = mp_str(mp_path(old_pod, "status.qosClass"));
    if (!before.n) before = str_of(pod_qos_class(mp_get(old_pod, "spec")));
    if (!str_is(before, pod_qos_class(spec)))
        check_invalid_str(c, "spec", before,
                          "Pod QOS Class may not change as a result of resizing");
}

/* Returns whether `now` has lost the CPU or memory entry of `old`, or has fewer entries. Other resources are compared
 * in full by a later check. */
static bool amount_is_removed(struct mp now, struct mp old)
{
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++)
        if (mp_get(old, resizable_names[i]).type != MP_END &&
            mp_get(now, resizable_names[i]).type == MP_END)
            return true;
    return mp_items(now).left < mp_items(old).left;
}

/* Rejects the removal of a request or limit. `now` and `old` are both containers or both pod specs, and `level` is a
 * prefix for the error message. */
static void resize_check_removal(struct checker *c, const char *where, const char *level,
                                 struct mp now, struct mp old)
{
    static const char *const sides[] = {"requests", "limits"};
    for (size_t i = 0; i < COUNT_OF(sides); i++) {
        if (!amount_is_removed(mp_get(mp_get(now, "resources"), sides[i]),
                               mp_get(mp_get(old, "resources"), sides[i])))
            continue;
        mem_auto char *field = mem_printf("%s.resources.%s", where, sides[i]);
        mem_auto char *why = mem_printf("%sresource %s cannot be removed", level, sides[i]);
        check_forbidden(c, field, why);
    }
}

static void resize_check_pod_level(struct checker *c, struct mp spec, struct mp old)
{
    if (resize_same_resources(spec, old)) return;
    if (mp_get(spec, "resources").type != MP_MAP) {
        check_forbidden(c, "spec.resources", "pod-level resources cannot be removed");
        return;
    }
    resize_check_removal(c, "spec", "pod-level ", spec, old);
    if (!resize_keeps_other_resources(spec, old))
        check_forbidden(c, "spec", ONLY_CPU_AND_MEMORY " at pod-level");
}

/* Returns whether the list still has the same containers in the same order, and reports an error if it does not. */
static bool resize_check_order(struct checker *c, struct mp spec, struct mp old, const char *list)
{
    struct mp_iter now = mp_items(mp_get(spec, list)), before = mp_items(mp_get(old, list));
    bool same = now.left == before.left;
    if (!same) {
        mem_auto char *field = mem_printf("spec.%s", list);
        mem_auto char *why = mem_printf("%s may not be added or removed on resize", list);
        check_forbidden(c, field, why);
        return false;
    }
    for (unsigned i = 0; mp_iter_next(&now) && mp_iter_next(&before); i++) {
        if (mp_same(mp_get(now.value, "name"), mp_get(before.value, "name"))) continue;
        mem_auto char *field = mem_printf("spec.%s[%u].name", list, i);
        mem_auto char *why = mem_printf("%s may not be renamed or reordered on resize", list);
        check_forbidden(c, field, why);
        same = false;
    }
    return same;
}

static void resize_check_removals(struct checker *c, struct mp spec, struct mp old,
                                  const char *list)
{
    struct mp_iter now = mp_items(mp_get(spec, list)), before = mp_items(mp_get(old, list));
    for (unsigned i = 0; mp_iter_next(&now) && mp_iter_next(&before); i++) {
        mem_auto char *where = mem_printf("spec.%s[%u]", list, i);
        resize_check_removal(c, where, "", now.value, before.value);
    }
}

static void resize_check_other_resources(struct checker *c, struct mp spec, struct mp old,
                                         bool init)
{
    static const char *const mutable_fields[] = {"resources", NULL};
    const char *list = init ? "initContainers" : "containers";
    struct mp_iter now = mp_items(mp_get(spec, list)), before = mp_items(mp_get(old, list));
    for (unsigned i = 0; mp_iter_next(&now) && mp_iter_next(&before); i++) {
        if (resize_keeps_other_resources(now.value, before.value) &&
            pod_same_except(now.value, before.value, mutable_fields))
            continue;
        mem_auto char *field = init ? mem_printf("spec.%s[%u]", list, i) : mem_strdup("spec");
        check_forbidden(
            c, field,
            init ? "only cpu and memory resources for init or sidecar containers are mutable"
                 : ONLY_CPU_AND_MEMORY);
    }
}

void check_pod_resize(struct checker *c, struct mp spec, struct mp old_pod)
{
    struct mp old = mp_get(old_pod, "spec"), notes = mp_path(old_pod, "metadata.annotations");
    if (mp_get(notes, MIRROR_ANNOTATION).type != MP_END) {
        check_forbidden(c, "", "static pods cannot be resized");
        return;
    }
    resize_check_qos(c, spec, old_pod);
    if (!node_reports_resources(mp_get(old_pod, "status")))
        check_forbidden(c, "spec",
                        "Pod running on node without support for resize; upgrade the node's "
                        "agent, or replace the pod");
    resize_check_pod_level(c, spec, old);
    bool ordered = resize_check_order(c, spec, old, "containers");
    if (!resize_check_order(c, spec, old, "initContainers") || !ordered) return;
    resize_check_removals(c, spec, old, "initContainers");
    resize_check_removals(c, spec, old, "containers");
    resize_check_other_resources(c, spec, old, false);
    resize_check_other_resources(c, spec, old, true);
    /* The client's other changes have already been dropped, so only a mutating webhook or policy can fail this check.
     * Tolerations may be added, because the server itself adds any default tolerations that a stored pod lacks. */
    static const char *const checked[] = {"containers", "initContainers", "resources",
                                          "tolerations", NULL};
    if (!pod_same_except(spec, old, checked) ||
        !pod_keeps_tolerations(mp_get(spec, "tolerations"), mp_get(old, "tolerations")))
        check_forbidden(c, "spec", ONLY_CPU_AND_MEMORY);
}
