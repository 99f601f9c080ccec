/* Manages device plugins, which offer devices as extended resources and say how a container gets access to them.
 *
 * A pod holds its devices from before its sandbox is created until its containers have been stopped, whatever happens
 * to the Pod object. They are recorded twice before a container starts: in a checkpoint, and in an annotation of the
 * container. A new agent reads both before it allocates anything, so the loss of the checkpoint frees no device that is
 * in use.
 *
 * Any thread may call these functions. */
#pragma once

#include "node/cri/grpc_responder.h"
#include "node/csi/plugin_handler.h"
#include "node/pod/device_source.h"

#define DEVICE_PLUGINS_ANNOTATION "logship.io/devices"
enum { DEVICE_PLUGINS_PATIENCE_MS = 5 * 60 * 1000, DEVICE_PLUGINS_MAX = 256 };

/* The strings must outlive the manager. */
struct device_plugins_options {
    const char *dir; /* The directory with the sockets of plugins. */
    const char *checkpoint, *boot_id;
    /* How long a pod waits for devices, and how long the devices of a missing plugin count as capacity. */
    unsigned patience_ms;
    /* Signals that devices have changed or become free. It must not call the manager. */
    void (*changed)(void *ctx);
    /* Appends an array with the DEVICE_PLUGINS_ANNOTATION of each container that has not exited. It may block. */
    int (*read_annotations)(void *ctx, struct buf *out, struct error *err);
    /* Appends the Node as the masters have it. It may block. */
    int (*read_node)(void *ctx, struct buf *out, struct error *err);
    /* Records a warning Event about the pod. */
    void (*warn)(void *ctx, const struct device_pod *pod, const char *reason, const char *text);
    void *ctx;
};

struct device_plugins;
struct device_plugins *device_plugins_open(const struct device_plugins_options *options);
/* Disconnects from all plugins. No other call may be in progress. */
void device_plugins_close(struct device_plugins *m);
struct device_source device_plugins_source(struct device_plugins *m);
/* Returns the service through which plugins register. */
struct grpc_service device_plugins_registration(struct device_plugins *m);
/* Returns the handler for plugins that put a socket into plugins_registry instead. */
struct plugin_handler device_plugins_handler(struct device_plugins *m);
/* Connects to a plugin in the background. It replaces any earlier plugin of the resource. */
MUST_CHECK int device_plugins_register(struct device_plugins *m, const char *resource,
                                       const char *socket, struct error *err);
/* Appends a map with the `capacity` and the `allocatable` amounts for the Node's status. */
void device_plugins_put_amounts(struct device_plugins *m, struct buf *out);
/* Calls `fn` for each healthy device, whether or not it is in use. */
void device_plugins_each_allocatable(struct device_plugins *m, held_device_fn *fn, void *arg);
