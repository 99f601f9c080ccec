/* Answers the calls of the kubelet's PodResources API, through which monitoring agents and network plugins learn which
 * container holds which device. */
#pragma once

#include "node/devices/device_plugins.h"

struct pod_resources_view {
    const struct device_pod *pods; /* The pods that have not ended. */
    size_t pod_count;
    const struct device_sources *sources;
    struct device_plugins *plugins;
};
/* Handles one call, as described for struct grpc_service. */
MUST_CHECK int pod_resources_api_handle(const struct pod_resources_view *view, struct str path,
                                        struct str request, struct buf *response,
                                        struct error *err);
