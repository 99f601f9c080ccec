#include "node/host/pod_network/cni_plugin.h"

#include "base/mem.h"
#include "node/host/paths.h"
#include "proto/codec/json.h"

#include <dirent.h>
#include <sys/stat.h>

static const char *const bypassing_plugins[] = {
    /* These attach pods directly to a network card. */
    "host-device", "ib-sriov", "ipvlan", "macvlan", "sriov", "vlan",
    /* These forward with Open vSwitch or eBPF. */
    "antrea", "cilium-cni", "kube-ovn", "ovn-k8s-cni-overlay", "ovs"};

/* The later plugins of a list only adjust the interface that the first one creates. */
static struct mp first_plugin_of(struct mp network)
{
    const struct mp plugins = mp_get(network, "plugins");
    return plugins.type == MP_ARRAY ? mp_at(plugins, 0) : network;
}

struct cni_plugin cni_plugin_parse(struct str json, struct buf *delegate_file)
{
    buf_auto struct buf conf = BUF_INIT;
    struct error err = {0};
    struct cni_plugin found = {0};
    if (json_parse(str_not_null(json.p), json.n, &conf, &err) < 0) return found;
    struct mp plugin = first_plugin_of(mp_read_buf(&conf));
    found.is_configured = mp_str(mp_get(plugin, "type")).n;
    if (str_starts(mp_str(mp_get(plugin, "type")), "multus")) {
        /* The path is the one in the container of Multus, which mounts the directory elsewhere. */
        struct str path = mp_str(mp_get(plugin, "clusterNetwork")), name = {0};
        while (path.n) str_split(&path, '/', &name);
        if (name.n) buf_printf(delegate_file, "%.*s", STR_ARGS(name));
        plugin = first_plugin_of(mp_at(mp_get(plugin, "delegates"), 0));
    }
    if (mp_is(mp_get(plugin, "type"), "flannel")) plugin = mp_get(plugin, "delegate");
    for (size_t i = 0; i < COUNT_OF(bypassing_plugins); i++)
        if (mp_is(mp_get(plugin, "type"), bypassing_plugins[i]))
            found.bypass = bypassing_plugins[i];
    return found;
}

static struct cni_plugin cni_plugin_read(const char *dir, const char *name,
                                         struct buf *delegate_file)
{
    mem_auto char *file = mem_printf("%s/%s", dir, name);
    buf_auto struct buf json = BUF_INIT;
    struct stat about;
    if (stat(file, &about) == 0 && S_ISREG(about.st_mode)) path_read_optional(file, &json);
    return cni_plugin_parse(buf_str(&json), delegate_file);
}

static bool is_cni_conf(const struct dirent *entry)
{
    const struct str name = str_of(entry->d_name);
    return entry->d_type != DT_DIR &&
           (str_ends(name, ".conf") || str_ends(name, ".conflist") || str_ends(name, ".json"));
}

struct cni_plugin cni_plugin_find(const char *dir)
{
    buf_auto struct buf first = BUF_INIT, delegate = BUF_INIT, ignored = BUF_INIT;
    DIR *list = opendir(dir);
    for (struct dirent *entry; list && (entry = readdir(list));) {
        if (!is_cni_conf(entry) || (first.len && strcmp(entry->d_name, first.data) > 0)) continue;
        buf_clear(&first);
        buf_printf(&first, "%s", entry->d_name);
    }
    if (list) closedir(list);
    if (!first.len) return (struct cni_plugin){0};
    struct cni_plugin found = cni_plugin_read(dir, first.data, &delegate);
    if (delegate.len) found.bypass = cni_plugin_read(dir, delegate.data, &ignored).bypass;
    return found;
}
