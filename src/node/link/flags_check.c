#include "node/link/flags_check.h"

#include "base/mem.h"
#include "base/trace.h"
#include "kube/admission/nodes/node_restriction.h"
#include "proto/scalar/address.h"
#include "proto/scalar/names.h"
#include "proto/scalar/quantity.h"

enum { PORT_MAX = 65535 };

static int check_quantity(const char *flag, const char *value, const char *examples,
                          struct error *err)
{
    int64_t milli = 0;
    if (!value || (quantity_milli(str_of(value), &milli) && milli >= 0)) return 0;
    return error_set(err, E_INVALID, "--%s \"%s\" is not a valid quantity; use a value such as %s",
                     flag, value, examples);
}

static int check_label(const char *label, struct error *err)
{
    struct str value = str_of(label), key = {0};
    str_split(&value, '=', &key);
    const char *why = name_check_qualified(key);
    if (!why && value.p) why = name_check_label_value(value);
    /* The node starts anyway, because its Node may have got the label from an administrator or an earlier version. */
    if (!why && !node_restriction_allows_label(key))
        trace_warn("node",
                   "a node may not give itself the label %s, so a new Node lacks it until an "
                   "administrator adds it with 'kubectl label'",
                   label);
    return why ? error_set(err, E_INVALID, "--label \"%s\" is not a valid label: %s", label, why)
               : 0;
}

/* Checks the flags that real and simulated nodes have in common. */
static int check_common(const char *cpu, const char *memory, const char *const *labels,
                        struct error *err)
{
    int rc = check_quantity("cpu", cpu, "2 or 1500m", err);
    if (!rc) rc = check_quantity("memory", memory, "4Gi or 512Mi", err);
    for (; !rc && labels && *labels; labels++) rc = check_label(*labels, err);
    return rc;
}

static int check_name(const char *flag, const char *name, struct error *err)
{
    const char *why = name_check_dns_subdomain(str_of(name));
    return why ? error_set(err, E_INVALID, "--%s: \"%s\" is not a valid node name: %s", flag, name,
                           why)
               : 0;
}

/* Checks --pod-cidr. Even the smallest range must have one address for the node and one for a pod. */
static int check_ranges(const char *text, struct error *err)
{
    struct ip_range ranges[2];
    unsigned count;
    bool good = ip_ranges_parse(str_of(text), ranges, &count);
    for (unsigned i = 0; good && i < count; i++)
        good = ranges[i].bits <= 8 * ranges[i].first.size - 2 && ranges[i].bits >= 8;
    return good ? 0
                : error_set(err, E_INVALID,
                            "--pod-cidr \"%s\" is not a range like 10.88.0.0/24, or a "
                            "comma-separated pair of an IPv4 and an IPv6 range",
                            text);
}

static int check_cgroup_driver(const struct node_options *o, struct error *err)
{
    if (strcmp(o->cgroup_driver, "cgroupfs") == 0) return 0;
    if (strcmp(o->cgroup_driver, "systemd") != 0)
        return error_set(err, E_INVALID, "--cgroup-driver \"%s\" is neither cgroupfs nor systemd",
                         o->cgroup_driver);
    if (o->cri) return 0;
    return error_set(
        err, E_INVALID,
        "--cgroup-driver systemd needs --cri: the node's own containerd uses cgroupfs, "
        "also on machines with systemd");
}

static int check_mtu(const struct node_options *o, struct error *err)
{
    if (o->cri || o->cni_conf)
        return error_set(err, E_INVALID,
                         "--mtu applies only to the cluster's own pod network; with --cri or "
                         "--cni-conf, set the MTU in the CNI configuration");
    if (o->mtu >= NODE_MTU_MIN && o->mtu <= NODE_MTU_MAX) return 0;
    return error_set(err, E_INVALID, "--mtu %u must be between %d and %d, such as 1400", o->mtu,
                     NODE_MTU_MIN, NODE_MTU_MAX);
}

int node_flags_check(const struct node_options *o, struct error *err)
{
    unsigned char ip[16];
    int rc = check_name("name", o->name, err);
    if (!rc) rc = check_common(o->cpu, o->memory, o->labels, err);
    if (!rc && o->address && !address_parse(str_of(o->address), ip))
        rc = error_set(err, E_INVALID, "--address \"%s\" is not an IP address", o->address);
    if (!rc && o->pod_cidr) rc = check_ranges(o->pod_cidr, err);
    if (!rc && o->cgroup_driver) rc = check_cgroup_driver(o, err);
    if (!rc && o->mtu) rc = check_mtu(o, err);
    if (!rc && o->port > PORT_MAX)
        rc = error_set(err, E_INVALID, "--port %u is too large; the highest port is %d", o->port,
                       PORT_MAX);
    return rc;
}

int simnodes_flags_check(const struct simnodes_options *o, struct error *err)
{
    mem_auto char *first = mem_printf("%s%u", o->prefix ? o->prefix : "sim-", o->first);
    int rc = check_name("prefix", o->exact_name ? o->prefix : first, err);
    return rc ? rc : check_common(o->cpu, o->memory, o->labels, err);
}
