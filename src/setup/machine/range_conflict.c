#include "setup/machine/range_conflict.h"

#include "base/mem.h"

/* A route with a shorter prefix, such as a VPN's 0.0.0.0/1 or 2000::/3, is treated as a default route. */
enum { ROUTE_BITS_MIN = 4 };

static const struct {
    const char *name, *option;
} uses[RANGE_USES] = {
    [RANGE_PODS] = {.name = "pod", .option = "--cluster-cidr"},
    [RANGE_SERVICES] = {.name = "Service", .option = "--service-cluster-ip-range"}};

const char *range_option(enum range_use use)
{
    return uses[use].option;
}

/* A node agent's bridge and tunnel are named "ls" or "lv" followed by eight hexadecimal digits. Each of its pods has a
 * veth device with a single address and a route to a single address. */
static bool belongs_to_an_agent(const struct network_item *item)
{
    struct str device = str_of(item->device);
    if (str_starts(device, "veth"))
        return item->kind != HOST_GATEWAY && item->bits == 8 * item->ip.size;
    return (str_starts(device, "ls") || str_starts(device, "lv")) && device.n == 10 &&
           strspn(item->device + 2, "0123456789abcdef") == 8;
}

/* A plugin's devices outlast `logship reset`, as do its routes to the pods of other nodes, which may use any device. */
static bool belongs_to_a_plugin(struct ip_range range, enum range_use use,
                                const struct network_item *item)
{
    static const char *const prefixes[] = {"cni",    "flannel", "cali",  "tunl",  "vxlan",
                                           "cilium", "lxc",     "kube-", "antrea"};
    for (size_t i = 0; i < COUNT_OF(prefixes); i++)
        if (str_starts(str_of(item->device), prefixes[i])) return true;
    return use == RANGE_PODS && item->kind == HOST_ROUTE && item->bits > range.bits;
}

static enum range_conflict conflict_with(struct ip_range range, const struct network_item *item)
{
    if (item->kind != HOST_ROUTE)
        return ip_range_contains(range, item->ip) ? RANGE_TAKEN : RANGE_FREE;
    bool overlaps = ip_ranges_overlap(range, ip_range_around(item->ip, item->bits));
    return overlaps && item->bits >= ROUTE_BITS_MIN ? RANGE_SHARED : RANGE_FREE;
}

static void put_cause(enum range_use use, struct ip_range range, const struct network_item *item,
                      struct buf *why)
{
    static const char *const relations[] = {[HOST_ADDRESS] = "contains this machine's address",
                                            [HOST_GATEWAY] = "contains this machine's gateway",
                                            [HOST_NAME_SERVER] =
                                                "contains this machine's name server",
                                            [HOST_ROUTE] = "overlaps this machine's route to"};
    char range_text[IP_RANGE_TEXT], address[IP_TEXT];
    buf_printf(why, "the %s range %s %s %s", uses[use].name, ip_range_text(range, range_text),
               relations[item->kind], ip_text(item->ip, address));
    if (item->kind == HOST_ADDRESS || item->kind == HOST_ROUTE) buf_printf(why, "/%u", item->bits);
    if (*item->device) buf_printf(why, " on %s", item->device);
}

enum range_conflict range_conflict_find(const struct cluster_ranges *ranges, enum range_use use,
                                        const struct network_item *item, struct buf *why)
{
    for (unsigned i = 0; i < ranges->count[use]; i++) {
        enum range_conflict conflict = conflict_with(ranges->of[use][i], item);
        if (conflict == RANGE_FREE || belongs_to_an_agent(item)) continue;
        if (ranges->has_network_plugin && belongs_to_a_plugin(ranges->of[use][i], use, item))
            continue;
        put_cause(use, ranges->of[use][i], item, why);
        return conflict;
    }
    return RANGE_FREE;
}
