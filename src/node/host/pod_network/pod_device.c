#include "node/host/pod_network/pod_device.h"

#include "base/digest.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/pod_network/pod_device_owner.h"
#include "node/host/pod_network/pod_settings.h"
#include "node/host/setting.h"

#include <stdio.h>

void pod_device_name(struct ip_range range, char out[POD_DEVICE_NAME])
{
    snprintf(out, POD_DEVICE_NAME, "ls%08x", ip_range_number(range));
}

uint32_t pod_route_metric(struct ip_range range)
{
    return ip_range_number(range);
}

struct ip pod_device_address(struct ip_range range, unsigned providers)
{
    static const struct ip four = {4, {169, 254, 76, 53}},
                           six = {16, {0xfd, 0x6c, 0x6f, 0x67, [15] = 0x53}};
    if (!(providers & PROVIDERS_EXTERNAL_PODS)) return ip_range_at(range, 1);
    return range.first.size == 4 ? four : six;
}

/* The scope and the lifetime keep the kernel from choosing a fixed address as the source of other connections. */
static void put_addresses_beside_plugin(const struct pod_device_ranges *ranges, const char *name,
                                        struct buf *out)
{
    char text[IP_TEXT];
    for (unsigned i = 0; i < ranges->pod_count; i++) {
        const struct ip ip = pod_device_address(ranges->pods[i], ranges->providers);
        buf_printf(out, "addr replace %s dev %s %s\n", ip_text(ip, text), name,
                   ip.size == 4 ? "scope link" : "nodad preferred_lft 0");
    }
    if (ranges->has_node_address)
        buf_printf(out, "addr replace %s dev %s%s\n",
                   ip_text(ip_range_at(ranges->pods[0], 1), text), name,
                   ranges->pods[0].first.size == 16 ? " nodad" : "");
}

/* IPv6 addresses get "nodad", because the device has no carrier and duplicate address detection would never finish. */
void pod_device_commands(const struct pod_device_ranges *ranges, const char *alias, bool exists,
                         struct buf *out)
{
    char name[POD_DEVICE_NAME], own[IP_TEXT];
    pod_device_name(ranges->pods[0], name);
    if (!exists) buf_printf(out, "link add %s type bridge\n", name);
    buf_printf(out, "link set %s alias \"%s\"\nlink set %s up\n", name, alias, name);
    if (ranges->providers & PROVIDERS_EXTERNAL_PODS) {
        put_addresses_beside_plugin(ranges, name, out);
        return;
    }
    for (unsigned i = 0; i < ranges->pod_count; i++) {
        struct ip_range pods = ranges->pods[i];
        buf_printf(out, "addr replace %s/%u dev %s%s\n", ip_text(ip_range_at(pods, 1), own),
                   pods.bits, name, pods.first.size == 16 ? " nodad" : "");
    }
}

void pod_device_remove(const char *node, const char *name)
{
    struct error err = {0};
    struct pod_device_owner owner;
    if (!pod_device_owner_read(node, name, &owner)) return;
    if (!owner.other && exec_run(EXEC("ip", "link", "del", name), NULL, NULL, &err) < 0)
        trace_warn("node", "cannot remove the device %s: %s", name, err.text);
}

static int range_refuse(const struct pod_device_ranges *ranges, const char *dir, struct error *err)
{
    char range[IP_RANGE_TEXT];
    return error_set(
        err, E_EXISTS,
        "the pod range %s is in use by another node of this machine%s%s: give this node "
        "another one, with --pod-cidr, or with --cluster-cidr of its masters",
        ip_range_text(ranges->pods[0], range), *dir ? ", in " : "", dir);
}

int pod_device_make(const char *node, const struct pod_device_ranges *ranges, struct error *err)
{
    struct buf buf_auto commands = BUF_INIT;
    struct pod_device_owner owner;
    char name[POD_DEVICE_NAME], alias[POD_DEVICE_ALIAS];
    pod_device_name(ranges->pods[0], name);
    bool exists = pod_device_owner_read(node, name, &owner);
    if (exists && owner.other && pod_device_is_used(name, &owner, ranges->pods, ranges->pod_count))
        return range_refuse(ranges, owner.dir, err);
    pod_device_alias(node, alias);
    pod_device_commands(ranges, alias, exists, &commands);
    const struct exec_options options = {.input = commands.data, .input_len = commands.len};
    int rc = exec_run(EXEC("ip", "-batch", "-"), &options, NULL, err);
    if (rc < 0) return error_wrap(err, rc, "cannot set up the pod network bridge %s", name);
    /* Pods that an older version attached to this bridge send ARP requests for all other pods, so they need proxy
     * ARP. */
    mem_auto char *proxy = mem_printf("/proc/sys/net/ipv4/conf/%s/proxy_arp", name);
    (void)setting_write(proxy, "1", NULL);
    rc = pod_settings_forward(ranges->pods, ranges->pod_count, err);
    return rc < 0 ? rc : 0;
}
