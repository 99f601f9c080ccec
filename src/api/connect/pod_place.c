#include "api/connect/pod_place.h"

#include "base/mem.h"
#include "proto/object/containers.h"
#include "proto/object/named.h"

static void put_names(struct mp containers, struct buf *out)
{
    bool first = true;
    mp_each(it, containers) {
        struct str name = mp_str(mp_get(it.value, "name"));
        buf_printf(out, "%s%.*s", first ? "" : " ", STR_ARGS(name));
        first = false;
    }
}

static int refuse_ambiguous(const struct object *pod, struct error *err)
{
    buf_auto struct buf names = BUF_INIT, init = BUF_INIT;
    put_names(doc_path(pod->body, "spec.containers"), &names);
    put_names(doc_path(pod->body, "spec.initContainers"), &init);
    return error_set(err, E_INVALID,
                     "a container name must be specified for pod %s, choose one of: [%s]%s%s%s",
                     pod->id->name, names.data, init.len ? " or one of the init containers: [" : "",
                     init.len ? init.data : "", init.len ? "]" : "");
}

int pod_choose_container(const struct object *pod, struct str wanted, struct str *container,
                         struct error *err)
{
    struct mp containers = doc_path(pod->body, "spec.containers");
    if (!wanted.n && mp_items(containers).left != 1) return refuse_ambiguous(pod, err);
    if (!wanted.n) {
        *container = mp_str(mp_get(mp_at(containers, 0), "name"));
        return 0;
    }
    *container = mp_str(mp_get(named_container(doc_path(pod->body, "spec"), wanted), "name"));
    if (container->n) return 0;
    return error_set(err, E_INVALID, "container %.*s is not valid for pod %s", STR_ARGS(wanted),
                     pod->id->name);
}

static struct mp container_status(const struct object *pod, struct str container)
{
    pod_each_container_status(it, doc_root(pod->status.form), CONTAINERS_ALL)
        if (str_eq(mp_str(mp_get(it.value, "name")), container)) return it.value;
    return (struct mp){0};
}

int pod_check_log(const struct object *pod, struct str container, bool previous, struct error *err)
{
    struct mp status = container_status(pod, container);
    struct mp waiting = mp_path(status, "state.waiting");
    bool ran_before = mp_path(status, "lastState.terminated").type == MP_MAP;
    if (previous && !ran_before)
        return error_set(err, E_INVALID,
                         "previous terminated container \"%.*s\" in pod \"%s\" not found",
                         STR_ARGS(container), pod->id->name);
    if (status.type == MP_MAP && (waiting.type != MP_MAP || ran_before)) return 0;
    struct str reason = mp_str(mp_get(waiting, "reason"));
    if (!reason.n) reason = STR("ContainerCreating");
    return error_set(err, E_INVALID, "container \"%.*s\" in pod \"%s\" is waiting to start: %.*s",
                     STR_ARGS(container), pod->id->name, STR_ARGS(reason));
}
