#include "node/volumes/volume_usage.h"

#include "base/mem.h"
#include "node/host/counters.h"
#include "node/volumes/volumes_internal.h"
#include "proto/scalar/names.h"

/* A kubelet names the plugin of a claim's PersistentVolume, which the pod's spec does not tell. */
static const struct {
    const char *type, *name;
} volume_plugins[VOLUME_PLUGINS] = {
    {.type = "configMap", .name = "kubernetes.io/configmap"},
    {.type = "csi", .name = "kubernetes.io/csi"},
    {.type = "downwardAPI", .name = "kubernetes.io/downward-api"},
    {.type = "emptyDir", .name = "kubernetes.io/empty-dir"},
    {.type = "hostPath", .name = "kubernetes.io/host-path"},
    {.type = "image", .name = "kubernetes.io/image"},
    {.type = "nfs", .name = "kubernetes.io/nfs"},
    {.type = "persistentVolumeClaim", .name = "logship.io/claim"},
    {.type = "projected", .name = "kubernetes.io/projected"},
    {.type = "secret", .name = "kubernetes.io/secret"},
    {.name = "logship.io/unsupported"},
};

const char *volume_plugin_name(unsigned plugin)
{
    return volume_plugins[plugin].name;
}

unsigned volume_plugin_of(struct mp spec)
{
    struct str type = volume_read(spec).type;
    unsigned i = 0;
    if (str_is(type, "ephemeral")) type = STR("persistentVolumeClaim");
    while (volume_plugins[i].type && !str_is(type, volume_plugins[i].type)) i++;
    return i;
}

void volume_count_setup(struct mp spec, int rc, uint64_t took_ms)
{
    counter_add(
        COUNTER_VOLUME_MS, took_ms,
        "migrated=\"false\",operation_name=\"volume_mount\",status=\"%s\",volume_plugin=\"%s\"",
        rc < 0 ? "fail-unknown" : "success", volume_plugin_name(volume_plugin_of(spec)));
}

bool volume_measure(const struct volumes *v, struct mp spec, struct fs_usage *out, bool *ephemeral)
{
    const struct volume vol = volume_read(spec);
    bool empty_dir = str_is(vol.type, "emptyDir");
    if ((!empty_dir && !volume_has_files(&vol)) || name_check_dns_label(vol.name)) return false;
    mem_auto char *path = volume_host_path(v, &vol);
    *ephemeral = empty_dir && !mp_str(mp_get(vol.source, "medium")).n;
    return fs_measure_tree(path, true, out);
}
