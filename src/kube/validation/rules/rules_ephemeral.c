/* Validation rules for ephemeral containers, which are added to a running pod for debugging through the
 * ephemeralcontainers subresource. They can never be changed or removed, and cannot have ports, probes or other
 * features that the workload could depend on. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/pod.h"

#define NOT_HERE "cannot be set for an Ephemeral Container"

check_fn check_ephemeral_container;
void check_ephemeral_container(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"ports",         "resizePolicy",      "restartPolicy",
                                         "livenessProbe", "readinessProbe",    "startupProbe",
                                         "lifecycle",     "restartPolicyRules"};
    static const char *const sub_paths[] = {"subPath", "subPathExpr"};
    struct mp resources = check_get(at, "resources");
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        if (check_get(at, fields[i]).type != MP_END) check_forbidden(c, fields[i], NOT_HERE);
    if (!check_empty(resources)) check_forbidden(c, "resources", NOT_HERE);
    unsigned i = 0;
    for (struct mp_iter it = mp_items(check_get(at, "volumeMounts")); mp_iter_next(&it); i++)
        for (size_t k = 0; k < COUNT_OF(sub_paths); k++) {
            mem_auto char *sub = mem_printf("volumeMounts[%u].%s", i, sub_paths[k]);
            if (!check_empty(mp_get(it.value, sub_paths[k]))) check_forbidden(c, sub, NOT_HERE);
        }
}

static void ephemeral_collect(struct map *names, struct mp containers)
{
    mp_each(it, containers) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n) map_put(names, name.p, name.n, names);
    }
}

/* The name of an ephemeral container must be unique in the pod, and its targetContainerName must name a regular or init
 * container. */
static void ephemeral_names(struct checker *c, struct mp spec, struct mp added)
{
    struct map lasting = {0}, all = {0};
    unsigned i = 0;
    ephemeral_collect(&lasting, mp_get(spec, "containers"));
    ephemeral_collect(&lasting, mp_get(spec, "initContainers"));
    for (struct mp_iter it = mp_items(added); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        struct str target = mp_str(mp_get(it.value, "targetContainerName"));
        mem_auto char *at_name = mem_printf("ephemeralContainers[%u].name", i);
        mem_auto char *at_target = mem_printf("ephemeralContainers[%u].targetContainerName", i);
        bool taken =
            name.n && (map_get(&lasting, name.p, name.n) || map_put(&all, name.p, name.n, &all));
        if (taken) check_duplicate(c, at_name, name);
        if (target.n && !map_get(&lasting, target.p, target.n))
            check_not_found(c, at_target, target);
    }
    map_free(&lasting);
    map_free(&all);
}

check_fn check_ephemeral_containers;
void check_ephemeral_containers(struct checker *c, const struct check_scope *at)
{
    struct mp added = check_get(at, "ephemeralContainers");
    bool in_pod = at->outer && !strcmp(at->outer->type->name, "core.v1.Pod");
    if (!added.count) return;
    if (!in_pod)
        check_forbidden(c, "ephemeralContainers",
                        "ephemeral containers not allowed in pod template");
    else if (!check_is_update(c))
        check_forbidden(c, "ephemeralContainers", "cannot be set on create");
    else
        ephemeral_names(c, at->object, added);
}

static void ephemeral_kept(struct checker *c, struct mp old, const struct map *now)
{
    struct str name = mp_str(mp_get(old, "name"));
    const struct mp *same = name.n ? map_get(now, name.p, name.n) : NULL;
    if (same && mp_same(*same, old)) return;
    mem_auto char *why = mem_printf("existing ephemeral containers %s may not be %s",
                                    check_quote(c, name), same ? "changed" : "removed");
    check_forbidden(c, "spec.ephemeralContainers", why);
}

void check_ephemeral_update(struct checker *c, struct mp now, struct mp old)
{
    static const char mirror[] = MIRROR_ANNOTATION;
    struct mp list = mp_get(now, "ephemeralContainers");
    struct mp *items = mem_alloc((list.count + 1) * sizeof *items);
    struct map by_name = {0};
    size_t count = 0;
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it); count++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        items[count] = it.value;
        if (name.n) map_put(&by_name, name.p, name.n, &items[count]);
    }
    if (mp_get(mp_path(c->old_root, "metadata.annotations"), mirror).type != MP_END)
        check_forbidden(c, "", "static pods do not support ephemeral containers");
    mp_each(it, mp_get(old, "ephemeralContainers")) ephemeral_kept(c, it.value, &by_name);
    map_free(&by_name);
    mem_free(items);
}
