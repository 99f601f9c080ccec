/* Connects the runtime to the sources of devices (node/pod/device_source.h). */
#pragma once

#include "node/pod/device_source.h"
#include "node/pod/pod_env.h"
#include "node/runtime/runtime.h"

/* Returns the node's sources. They must be added before the first step of any pod. */
struct device_sources *runtime_device_sources(struct runtime *r);
/* Returns the kubelet directory, after node_files_open. */
const char *runtime_kubelet_dir(const struct runtime *r);
/* Returns the pod as sources see it. The result points into `brief`. */
struct device_pod runtime_device_pod(const struct pod_brief *brief, int cancel);
/* Collects the devices of a container that is about to start, and adds their variables to `env`, unless the container
 * sets them itself. It fails if the runtime would start the container without one of them. */
MUST_CHECK int runtime_devices_edit(const struct runtime_pod *p, struct mp container,
                                    struct device_edits *edits, struct pod_env *env,
                                    struct error *err);
/* Appends an array with the values of an annotation on the node's containers that have not exited (listing.c). */
MUST_CHECK int runtime_list_annotations(struct runtime *r, const char *key, struct buf *out,
                                        struct error *err);
