#include "node/devices/pod_resources_api.h"

#include "base/mem.h"
#include "devices.pb-c.h"
#include "node/cri/grpc_message.h"
#include "node/host/counters.h"
#include "proto/object/containers.h"
#include "proto/object/pod.h"

#define LISTER        "/v1.PodResourcesLister/"
#define VERSION_LABEL "server_api_version=\"v1\""

/* Appends an empty message to a repeated field, and returns it. The array doubles whenever its length is a power of
 * two. */
static void *repeated_add(struct arena *arena, void *field, size_t *count,
                          const ProtobufCMessageDescriptor *type)
{
    void *message = arena_alloc(arena, type->sizeof_message);
    char *items;
    protobuf_c_message_init(type, message);
    memcpy(&items, field, sizeof items);
    if ((*count & (*count - 1)) == 0) {
        char *larger = arena_alloc(arena, (2 * *count + 1) * sizeof message);
        if (*count) memcpy(larger, items, *count * sizeof message);
        items = larger;
        memcpy(field, &items, sizeof items);
    }
    memcpy(items + (*count)++ * sizeof message, &message, sizeof message);
    return message;
}
#define REPEATED_ADD(arena, owner, field, type)                                                    \
    repeated_add((arena), &(owner)->field, &(owner)->n_##field, &devices__##type##__descriptor)

/* The container whose devices are being listed. */
struct device_listing {
    struct arena *arena;
    Devices__Container *container;
    const char *ns;
};

static char *listing_text(const struct device_listing *l, const char *text)
{
    return arena_text(l->arena, str_of(str_not_null(text)));
}

static void listing_add_claimed(const struct device_listing *l, const struct held_device *d)
{
    Devices__Claim *claim = NULL;
    for (size_t i = 0; i < l->container->n_claims; i++)
        if (!strcmp(l->container->claims[i]->name, d->claim)) claim = l->container->claims[i];
    if (!claim) {
        claim = REPEATED_ADD(l->arena, l->container, claims, claim);
        claim->name = listing_text(l, d->claim);
        claim->ns = listing_text(l, l->ns);
    }
    Devices__ClaimDevice *to = REPEATED_ADD(l->arena, claim, devices, claim_device);
    to->driver = listing_text(l, d->driver);
    to->pool = listing_text(l, d->pool);
    to->name = listing_text(l, d->id);
    to->share_id = listing_text(l, d->share_id);
    for (size_t i = 0; i < d->cdi_count; i++) {
        Devices__CdiDevice *cdi = REPEATED_ADD(l->arena, to, cdi_devices, cdi_device);
        cdi->name = listing_text(l, d->cdi_names[i]);
    }
}

/* As in the kubelet, each device of a plugin gets an entry of its own, because it has its own topology. */
static void listing_add(void *listing, const struct held_device *d)
{
    const struct device_listing *l = listing;
    if (d->claim) {
        listing_add_claimed(l, d);
        return;
    }
    Devices__PluginDevices *to = REPEATED_ADD(l->arena, l->container, devices, plugin_devices);
    to->resource = listing_text(l, d->resource);
    to->ids = arena_new_of(l->arena, char *);
    to->ids[to->n_ids++] = listing_text(l, d->id);
    if (!d->numa_count) return;
    to->topology = arena_new_of(l->arena, Devices__Topology);
    devices__topology__init(to->topology);
    for (size_t i = 0; i < d->numa_count; i++) {
        Devices__NumaNode *node = REPEATED_ADD(l->arena, to->topology, nodes, numa_node);
        node->id = d->numa_nodes[i];
    }
}

/* Appends a list with one pod. In protobuf, several such lists in a row are one list. */
static void listing_put_pod(const struct pod_resources_view *view, const struct device_pod *pod,
                            struct buf *out)
{
    struct device_listing l = {.arena = arena_new(), .ns = pod->ns};
    Devices__Pods pods = DEVICES__PODS__INIT;
    Devices__Pod *to = REPEATED_ADD(l.arena, &pods, pods, pod);
    to->name = listing_text(&l, pod->name);
    to->ns = listing_text(&l, pod->ns);
    pod_each_container(it, pod->spec) {
        if (it.list == CONTAINERS_INIT && !container_is_sidecar(it.value)) continue;
        l.container = REPEATED_ADD(l.arena, to, containers, container);
        l.container->name = arena_text(l.arena, mp_str(mp_get(it.value, "name")));
        device_sources_each_device(view->sources, pod, it.value, listing_add, &l);
    }
    grpc_message_pack(&pods, out);
    arena_free(l.arena);
}

static void listing_put_allocatable(const struct pod_resources_view *view, struct buf *out)
{
    Devices__Container all = DEVICES__CONTAINER__INIT;
    Devices__Allocatable response = DEVICES__ALLOCATABLE__INIT;
    struct device_listing l = {.arena = arena_new(), .container = &all};
    device_plugins_each_allocatable(view->plugins, listing_add, &l);
    response.devices = all.devices, response.n_devices = all.n_devices;
    grpc_message_pack(&response, out);
    arena_free(l.arena);
}

static int listing_get(const struct pod_resources_view *view, struct str request, struct buf *out,
                       struct error *err)
{
    Devices__Pod *wanted = grpc_message_unpack(&devices__pod__descriptor, request);
    const struct device_pod *found = NULL;
    int rc = 0;
    if (!wanted) return error_set(err, E_INVALID, "the request is not a valid message");
    for (size_t i = 0; !found && i < view->pod_count; i++)
        if (!strcmp(view->pods[i].name, wanted->name) && !strcmp(view->pods[i].ns, wanted->ns))
            found = &view->pods[i];
    if (found)
        listing_put_pod(view, found, out);
    else
        rc = error_set(err, E_NOTFOUND, "pod %s in namespace %s not found", wanted->name,
                       wanted->ns);
    grpc_message_free(wanted);
    return rc;
}

int pod_resources_api_handle(const struct pod_resources_view *view, struct str path,
                             struct str request, struct buf *response, struct error *err)
{
    int rc = 0;
    if (str_is(path, LISTER "List")) {
        for (size_t i = 0; i < view->pod_count; i++)
            listing_put_pod(view, &view->pods[i], response);
        counter_add(COUNTER_POD_RESOURCES_LISTS, 1, VERSION_LABEL);
    } else if (str_is(path, LISTER "GetAllocatableResources")) {
        listing_put_allocatable(view, response);
        counter_add(COUNTER_POD_RESOURCES_ALLOCATABLE, 1, VERSION_LABEL);
    } else if (str_is(path, LISTER "Get")) {
        rc = listing_get(view, request, response, err);
        counter_add(COUNTER_POD_RESOURCES_GETS, 1, VERSION_LABEL);
        counter_add(COUNTER_POD_RESOURCES_GET_ERRORS, rc < 0, VERSION_LABEL);
    } else if (str_is(path, "/v1alpha1.PodResourcesLister/List")) {
        /* The older version, which monitoring agents still use, has a subset of the same fields. */
        return pod_resources_api_handle(view, STR(LISTER "List"), request, response, err);
    } else {
        return error_set(err, E_UNSUPPORTED, "the PodResources API has no such method");
    }
    counter_add(COUNTER_POD_RESOURCES_REQUESTS, 1, VERSION_LABEL);
    return rc;
}
