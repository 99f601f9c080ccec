#include "node/agent/agent_devices.h"

#include "base/rate_limit.h"
#include "base/trace.h"
#include "node/agent/agent_event.h"
#include "node/agent/agent_pod.h"
#include "node/api/node_api.h"
#include "node/cri/grpc_listener.h"
#include "node/devices/pod_resources_api.h"
#include "node/host/kubelet_socket.h"
#include "node/runtime/runtime_devices.h"
#include "proto/object/containers.h"

#include <stdio.h>

enum { READ_NODE_MS = 10 * 1000, POD_RESOURCES_PER_S = 100 };

struct served_socket {
    char *dir;
    struct grpc_listener *listener;
};

struct agent_devices {
    struct device_plugins *plugins;
    char *checkpoint;
    struct served_socket registration, pod_resources;
    struct rate_limit calls; /* It limits the PodResources API, which runs on the agent's loop. */
    uv_async_t changed;
    struct buf amounts; /* The storage for the agent's info.devices. */
};

/* --- pods --- */

bool agent_devices_held(const struct agent_pod *p)
{
    return device_sources_hold(runtime_device_sources(p->agent->runtime), p->brief.uid);
}

void agent_devices_missing(struct agent_pod *p)
{
    struct pod_worker *w = &p->worker;
    w->awaits_devices = true;
    if (!strcmp(w->reason, DEVICE_ADMISSION_ERROR)) {
        mem_auto char *text = mem_printf("Pod was rejected: %s", w->message);
        agent_pod_fail(p, DEVICE_ADMISSION_ERROR, text, 0);
    }
    if (p->devices_changed) pod_worker_retry(w);
    p->devices_changed = false;
}

void agent_devices_put_status(const struct pod_info *info, struct mp container, struct buf *out)
{
    const struct agent_pod *p = container_of(info, struct agent_pod, info);
    const struct device_pod pod = runtime_device_pod(&p->brief, 0);
    device_sources_put_status(runtime_device_sources(p->agent->runtime), &pod, container, out);
    if (out->len || !pod_worker_is_over(&p->worker)) return;
    /* The status of a pod that has ended still says which devices it had. */
    struct mp last = p->reported.len ? mp_read_buf(&p->reported) : doc_root(p->master_status);
    pod_each_container_status(it, last, CONTAINERS_OF_TEMPLATE) {
        struct mp had = mp_get(it.value, "allocatedResourcesStatus");
        if (had.type != MP_ARRAY || !mp_same(mp_get(it.value, "name"), mp_get(container, "name")))
            continue;
        mp_put(out, had);
        return;
    }
}

void agent_devices_poll(struct agent *a)
{
    struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        struct pod_worker *w = &p->worker;
        bool settled = w->sandbox == SANDBOX_REMOVED || w->sandbox == SANDBOX_RELEASED;
        if (!settled || w->busy || !agent_devices_held(p)) continue;
        /* The pod's last step is repeated, which also stops any container that the agent does not know of. */
        if (w->sandbox == SANDBOX_REMOVED) (void)pod_worker_stop(w, 0, agent_now_ms(a));
        w->sandbox = SANDBOX_NONE;
        p->cleaned_up = false;
        agent_pod_step_soon(p);
    }
}

/* Refreshes the amounts of devices in the Node's status. Returns true if they have changed. */
static bool devices_read_amounts(struct agent *a)
{
    struct agent_devices *d = a->devices;
    buf_auto struct buf before = d->amounts;
    d->amounts = BUF_INIT;
    device_plugins_put_amounts(d->plugins, &d->amounts);
    a->info.devices = mp_read_buf(&d->amounts);
    return !str_eq(buf_str(&before), buf_str(&d->amounts));
}

static void devices_on_async(uv_async_t *async)
{
    struct agent *a = async->data;
    struct agent_pod *p;
    if (a->stopping) return;
    if (devices_read_amounts(a)) agent_send_node_status_unchanged(a);
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        p->devices_changed = p->worker.busy;
        if (!p->worker.awaits_devices && !agent_devices_held(p)) continue;
        pod_worker_retry(&p->worker);
        agent_pod_step_soon(p);
    }
}

void agent_devices_changed(struct agent *a)
{
    uv_async_send(&a->devices->changed);
}

/* --- sockets --- */

static int devices_serve_pod_resources(void *agent, struct str path, struct str request,
                                       struct buf *response, struct error *err)
{
    struct agent *a = agent;
    if (!rate_limit_take(&a->devices->calls, agent_now_ms(a)))
        return error_set(err, E_TOOBIG, "rejected by the rate limit of %d calls a second",
                         POD_RESOURCES_PER_S);
    mem_auto struct device_pod *pods = mem_alloc((a->pods.count + 1) * sizeof *pods);
    struct pod_resources_view view = {.pods = pods,
                                      .sources = runtime_device_sources(a->runtime),
                                      .plugins = a->devices->plugins};
    const struct agent_pod *p;
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        if (agent_pod_owns_name(p) && !agent_pod_is_finished(p))
            pods[view.pod_count++] = runtime_device_pod(&p->brief, 0);
    return pod_resources_api_handle(&view, path, request, response, err);
}

static void served_socket_open(struct agent *a, struct served_socket *s,
                               struct grpc_service service)
{
    struct error err = {0};
    int fd = -1;
    if (kubelet_socket_listen(s->dir, &fd, &err) < 0 ||
        grpc_listener_open(&a->loop, fd, service, &s->listener, &err) < 0)
        trace_error("devices", "%s; repair that and restart the agent", err.text);
}

static void served_socket_close(struct served_socket *s)
{
    kubelet_socket_remove(s->dir);
    grpc_listener_close(s->listener);
    s->listener = NULL;
}

void agent_devices_listen(struct agent *a)
{
    struct agent_devices *d = a->devices;
    if (kubelet_socket_is_foreign(d->registration.dir)) {
        trace_warn(
            "devices",
            "device plugins cannot register with this node, because %s/kubelet.sock belongs "
            "to a kubelet. If that is gone for good, remove the socket and restart the agent",
            d->registration.dir);
        return;
    }
    served_socket_open(a, &d->pod_resources,
                       (struct grpc_service){.handle = devices_serve_pod_resources, .ctx = a});
    served_socket_open(a, &d->registration, device_plugins_registration(d->plugins));
}

/* A kubelet finds the same plugins, and both would hand out the same devices. */
struct plugin_handler agent_devices_handler(const struct agent *a)
{
    if (kubelet_socket_is_foreign(a->devices->registration.dir)) return (struct plugin_handler){0};
    return device_plugins_handler(a->devices->plugins);
}

void agent_devices_stop(struct agent *a)
{
    served_socket_close(&a->devices->registration);
    served_socket_close(&a->devices->pod_resources);
}

/* --- the manager of device plugins --- */

static void devices_on_change(void *agent)
{
    agent_devices_changed(agent);
}

static int devices_read_annotations(void *agent, struct buf *out, struct error *err)
{
    const struct agent *a = agent;
    return runtime_list_annotations(a->runtime, DEVICE_PLUGINS_ANNOTATION, out, err);
}

static int devices_read_node(void *agent, struct buf *out, struct error *err)
{
    const struct agent *a = agent;
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", a->options.name);
    int status = node_api_call(a->api, "GET", path, (struct str){0}, READ_NODE_MS, out, err);
    if (status < 0) return status;
    return status == 200 ? 0 : error_set(err, E_IO, "GET %s returned the status %d", path, status);
}

static void devices_warn(void *agent, const struct device_pod *pod, const char *reason,
                         const char *text)
{
    struct pod_brief brief = {.ns = (char *)pod->ns, .name = (char *)pod->name};
    snprintf(brief.uid, sizeof brief.uid, "%s", pod->uid);
    agent_event(agent, &brief, NULL, true, reason, text);
}

void agent_devices_open(struct agent *a)
{
    struct agent_devices *d = a->devices = mem_new(struct agent_devices);
    const char *root = runtime_kubelet_dir(a->runtime);
    d->registration.dir = mem_printf("%s/device-plugins", root);
    d->pod_resources.dir = mem_printf("%s/pod-resources", root);
    d->checkpoint = mem_printf("%s/device-plugins", a->pods_dir);
    d->calls = rate_limit_full(POD_RESOURCES_PER_S, POD_RESOURCES_PER_S);
    uv_async_init(&a->loop, &d->changed, devices_on_async);
    d->changed.data = a;
    uv_unref((uv_handle_t *)&d->changed);
    const struct device_plugins_options options = {.dir = d->registration.dir,
                                                   .checkpoint = d->checkpoint,
                                                   .boot_id = a->info.boot_id,
                                                   .patience_ms = DEVICE_PLUGINS_PATIENCE_MS,
                                                   .changed = devices_on_change,
                                                   .read_annotations = devices_read_annotations,
                                                   .read_node = devices_read_node,
                                                   .warn = devices_warn,
                                                   .ctx = a};
    d->plugins = device_plugins_open(&options);
    device_sources_add(runtime_device_sources(a->runtime), device_plugins_source(d->plugins));
    (void)devices_read_amounts(a);
}

static void devices_on_closed(uv_handle_t *handle)
{
    mem_free(container_of(handle, struct agent_devices, changed));
}

void agent_devices_close(struct agent *a)
{
    struct agent_devices *d = a->devices;
    if (!d) return;
    device_plugins_close(d->plugins);
    mem_free(d->registration.dir), mem_free(d->pod_resources.dir), mem_free(d->checkpoint);
    buf_free(&d->amounts);
    uv_close((uv_handle_t *)&d->changed, devices_on_closed);
}
