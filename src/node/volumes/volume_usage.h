/* Describes a pod's volumes for the node's metrics. */
#pragma once

#include "node/host/fs_usage.h"
#include "node/volumes/volumes.h"

enum { VOLUME_PLUGINS = 11 };
/* The kubelet's names for the types of volumes, such as "kubernetes.io/empty-dir". */
const char *volume_plugin_name(unsigned plugin);
/* Returns the plugin, which is below VOLUME_PLUGINS, of an element of spec.volumes. */
unsigned volume_plugin_of(struct mp spec);
/* Counts an attempt to set up an element of spec.volumes, which has ended with `rc`. */
void volume_count_setup(struct mp spec, int rc, uint64_t took_ms);

/* Measures an element of spec.volumes whose directory belongs to the node, such as an emptyDir or a Secret. It returns
 * false for other volumes and on failure. *ephemeral tells whether the volume counts as ephemeral storage. The call
 * blocks while it walks the volume. */
bool volume_measure(const struct volumes *v, struct mp spec, struct fs_usage *out, bool *ephemeral);
