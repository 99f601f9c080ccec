/* Declarations shared by the files that implement device_plugins.h. */
#pragma once

#include "node/cri/grpc_message.h"
#include "node/devices/device_plugins.h"
#include "node/devices/ledger.h"

#include <limits.h>
#include <pthread.h>

#define PLUGIN_SERVICE "/v1beta1.DevicePlugin/"

struct device_plugins {
    struct device_plugins_options options;
    /* Protects `recovered`, `saved` and the checkpoint's file. It is taken before `lock`. */
    pthread_mutex_t storage;
    bool recovered;   /* The ledger has the devices of the runtime's containers. */
    struct buf saved; /* The checkpoint that was written last. */
    /* Protects the rest, and is never held during I/O. Once `recovered` is set, only a pod's own step changes its
     * grants, so that step may read them without the lock. */
    pthread_mutex_t lock;
    struct ledger ledger;
    struct map plugins; /* Maps a resource to its struct device_plugin (plugin_watch.c). */
};

/* What a call to a plugin needs to know. */
struct plugin_endpoint {
    char socket[PATH_MAX];
    bool pre_start, prefers;
};
/* Copies the endpoint of a resource's plugin, or returns E_BUSY if it is not connected (plugin_watch.c). */
MUST_CHECK int plugin_find(struct device_plugins *m, const char *resource,
                           struct plugin_endpoint *out, struct error *err);
void plugin_stop_all(struct device_plugins *m);

/* Completes the ledger from the runtime's containers, unless that has been done (device_plugins.c). */
MUST_CHECK int device_plugins_recover(struct device_plugins *m, struct error *err);
/* Writes the checkpoint durably if it has changed. */
MUST_CHECK int device_plugins_save(struct device_plugins *m, struct error *err);

/* These implement struct device_source (plugin_allocate.c). */
int device_plugins_prepare(void *manager, const struct device_pod *pod, const char **reason,
                           struct error *err);
int device_plugins_edit(void *manager, const struct device_pod *pod, struct mp container,
                        struct device_edits *edits, struct error *err);
