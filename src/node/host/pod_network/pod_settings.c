#include "node/host/pod_network/pod_settings.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/setting.h"
#include "proto/node/network_providers.h"

#include <inttypes.h>
#include <net/if.h>

enum { CONNECTIONS_MIN = 131072, CONNECTIONS_PER_CPU = 32768, CONNECTIONS_PER_BUCKET = 4 };

/* A machine that forwards IPv6 ignores router advertisements and loses its default route, unless accept_ra is 2. */
static void keep_router_advertisements(void)
{
    struct if_nameindex *all = if_nameindex();
    for (const struct if_nameindex *i = all; i && i->if_index; i++) {
        mem_auto char *file = mem_printf("/proc/sys/net/ipv6/conf/%s/accept_ra", i->if_name);
        if (setting_read(file) == 1) (void)setting_write(file, "2", NULL);
    }
    if (all) if_freenameindex(all);
}

int pod_settings_forward(const struct ip_range *ranges, unsigned count, struct error *err)
{
    static const struct {
        const char *file;
        bool for_ipv6;
    } switches[] = {
        {.file = "/proc/sys/net/ipv4/ip_forward"},
        /* The links of new pods inherit this value. */
        {.file = "/proc/sys/net/ipv4/conf/default/forwarding"},
        {.file = "/proc/sys/net/ipv6/conf/all/forwarding", .for_ipv6 = true},
    };
    bool has_ipv6 = false;
    int changed = 0;
    for (unsigned i = 0; i < count; i++) has_ipv6 |= ranges[i].first.size == 16;
    for (size_t i = 0; i < COUNT_OF(switches); i++) {
        if ((switches[i].for_ipv6 && !has_ipv6) || setting_read(switches[i].file) > 0) continue;
        if (switches[i].for_ipv6) keep_router_advertisements();
        int rc = setting_write(switches[i].file, "1", err);
        if (rc < 0) return rc;
        changed++;
    }
    return changed;
}

void pod_settings_conntrack(const char *dir, unsigned cpus, unsigned *seen)
{
    int64_t connections = (int64_t)cpus * CONNECTIONS_PER_CPU;
    if (connections < CONNECTIONS_MIN) connections = CONNECTIONS_MIN;
    const struct {
        const char *name;
        int64_t wanted;
        /* If this is set, only this value is replaced. Otherwise, any lower one is. */
        int64_t kernel_default;
    } settings[] = {
        {.name = "max", .wanted = connections},
        {.name = "buckets", .wanted = connections / CONNECTIONS_PER_BUCKET},
        {.name = "tcp_timeout_established", .wanted = 86400, .kernel_default = 432000},
        {.name = "tcp_timeout_close_wait", .wanted = 3600, .kernel_default = 60},
    };
    for (size_t i = 0; i < COUNT_OF(settings); i++) {
        if (*seen & 1u << i) continue;
        mem_auto char *file = mem_printf("%s/nf_conntrack_%s", dir, settings[i].name);
        mem_auto char *wanted = mem_printf("%" PRId64, settings[i].wanted);
        int64_t now = setting_read(file), usual = settings[i].kernel_default;
        if (now >= 0) *seen |= 1u << i;
        /* A maximum of 0 means that there is no limit. */
        if ((usual ? now == usual : now > 0 && now < settings[i].wanted) &&
            setting_write(file, wanted, NULL) == 0)
            trace_info("network", "changed %s from %" PRId64 " to %s", file, now, wanted);
    }
}

#define BRIDGE_FILTER "/proc/sys/net/bridge/bridge-nf-call-"

bool pod_settings_need_bridge_filter(unsigned providers)
{
    return providers & PROVIDERS_EXTERNAL_PODS && providers != PROVIDERS_ALL;
}

void pod_settings_load_bridge_filter(void)
{
    if (setting_read(BRIDGE_FILTER "iptables") < 0)
        (void)exec_run(EXEC("modprobe", "br_netfilter"), NULL, NULL, NULL);
    pod_settings_filter_bridges();
}

void pod_settings_filter_bridges(void)
{
    (void)setting_write(BRIDGE_FILTER "iptables", "1", NULL);
    (void)setting_write(BRIDGE_FILTER "ip6tables", "1", NULL);
}

bool pod_settings_bridges_bypass_filter(void)
{
    return setting_read(BRIDGE_FILTER "iptables") != 1;
}
