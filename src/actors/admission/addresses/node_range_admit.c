/* The admission plugin for the pod ranges (spec.podCIDRs) of Nodes. It allocates ranges on request, and checks that the
 * ranges which a Node specifies are free. Every other node routes a range to its node, so it must hide no machine. */
#include "actors/admission/addresses/node_ranges.h"
#include "actors/admission/addresses/service_allocations.h"
#include "actors/admission/plugins/plugin.h"
#include "kube/validation/validate.h"
#include "proto/node/join_token.h"
#include "proto/node/local_pod_ranges.h"
#include "proto/record/record.h"

static bool refuse(struct admission_request *r, struct str text, const char *why, const char *owner)
{
    decision_invalid(r->out, r->actor, "spec.podCIDRs: Invalid value: \"%.*s\": %s%s",
                     STR_ARGS(text), why, owner ? owner : "");
    return false;
}

/* Returns the master's address, which has size 0 if it is a host name or a wildcard. */
static struct ip master_address(const struct admission_request *r, unsigned i)
{
    struct ip ip;
    bool is_known = !address_is_wildcard(r->api_addresses[i]) &&
                    ip_parse(address_host(r->api_addresses[i]), &ip);
    return is_known ? ip : (struct ip){0};
}

static bool is_inside(struct ip_range outer, struct ip_range range)
{
    return outer.bits <= range.bits && ip_range_contains(outer, range.first);
}

/* A cluster on loopback shares its machine with others, so its nodes choose ranges that are free there. */
static bool is_range_of_local_cluster(const struct admission_request *r, struct ip_range range)
{
    static const struct ip_range local_ipv6 = {{16, {0xfd, 0, 0, 0x10}}, 32};
    if (!r->api_count || !ip_is_loopback(master_address(r, 0))) return false;
    for (unsigned n = POD_RANGE_FIRST; n < POD_RANGE_FIRST + POD_RANGES; n++)
        if (is_inside((struct ip_range){{4, {10, (uint8_t)n}}, 16}, range)) return true;
    return is_inside(local_ipv6, range);
}

/* Only an administrator knows which other addresses are unused in the network. */
static bool node_may_choose(const struct admission_request *r, struct ip_range range)
{
    for (unsigned i = 0; i < r->node_ranges->cluster_count; i++)
        if (is_inside(r->node_ranges->cluster[i].range, range)) return true;
    return is_range_of_local_cluster(r, range);
}

static bool is_free(struct admission_request *r, struct str text)
{
    struct service_allocations *services = r->service_allocations;
    struct ip_range range;
    char taken[IP_RANGE_TEXT];
    istr owner = NULL;
    /* Validation rejects a malformed range from a client. */
    if (!ip_range_parse(text, &range)) return true;
    /* Under envtest nothing routes the ranges, and tests often give one range to all their Nodes. */
    if (validate_supports_everything && r->command->sender != SENDER_NODE) return true;
    service_allocations_read_ranges(services);
    for (unsigned i = 0; i < services->range_count; i++)
        if (ip_ranges_overlap(range, services->ranges[i].range))
            return refuse(r, text, "overlaps with the addresses of Services, ",
                          ip_range_text(services->ranges[i].range, taken));
    if (node_ranges_find(r->node_ranges, range, &owner) && !str_is(actor_name(r->actor), owner))
        return refuse(r, text, "overlaps with the pod range of node ", owner);
    if (node_ranges_find_number(r->node_ranges, range, &owner) &&
        !str_is(actor_name(r->actor), owner))
        return refuse(r, text, "has the same VXLAN address as the pod range of node ", owner);
    for (unsigned i = 0; i < r->api_count; i++)
        if (ip_range_contains(range, master_address(r, i)))
            return refuse(r, text, "contains the address of the master at ", r->api_addresses[i]);
    if (node_ranges_cover_node(r->node_ranges, range, actor_name(r->actor), &owner))
        return refuse(r, text, "contains an address of node ", owner);
    if (r->command->sender == SENDER_NODE && !node_may_choose(r, range))
        return refuse(
            r, text,
            "a node may only choose a range inside the cluster's pod range (--cluster-cidr). An "
            "administrator can create its Node with another one in spec.podCIDRs",
            NULL);
    return true;
}

/* Assigns one range from each of the cluster's IP families. If any family is exhausted, the node gets no range. */
static void give_ranges(struct admission_request *r)
{
    struct node_ranges *n = r->node_ranges;
    record_list_auto struct record_list list = {0};
    for (unsigned i = 0; i < n->cluster_count; i++) {
        struct ip_range range;
        char text[IP_RANGE_TEXT];
        if (!node_ranges_choose(n, i, &range)) return;
        record_list_add(&list, FIELD_TEXT(NULL, ip_range_text(range, text)));
    }
    admission_set_field(r, OMIT_EMPTY(FIELD_VALUE("spec.podCIDR", mp_read_buf(&list.items))));
    admission_set_field(r, FIELD_LIST("spec.podCIDRs", &list));
}

bool admit_node_ranges(struct admission_request *r)
{
    struct mp given = mp_path(r->body, "spec.podCIDRs");
    if (mp_same(given, mp_path(r->old, "spec.podCIDRs")) && given.count) return true;
    mp_each(it, given)
        if (!is_free(r, mp_str(it.value))) return false;
    if (!given.count && r->command->wants_ranges) give_ranges(r);
    return true;
}
