/* The admission plugin for the pod ranges (spec.podCIDRs) of Nodes. It allocates ranges on request, and checks that the
 * ranges which a Node specifies are free. */
#include "actors/admission/addresses/node_ranges.h"
#include "actors/admission/addresses/service_allocations.h"
#include "actors/admission/plugins/plugin.h"
#include "proto/record/record.h"

static bool refuse(struct admission_request *r, struct str text, const char *why, const char *owner)
{
    decision_invalid(r->out, r->actor, "spec.podCIDRs: Invalid value: \"%.*s\": %s%s",
                     STR_ARGS(text), why, owner ? owner : "");
    return false;
}

static bool is_free(struct admission_request *r, struct str text)
{
    const struct service_allocations *services = r->service_allocations;
    struct ip_range range;
    char taken[IP_RANGE_TEXT];
    istr owner = NULL;
    /* Validation rejects a malformed range from a client. */
    if (!ip_range_parse(text, &range)) return true;
    for (unsigned i = 0; i < services->family_count; i++)
        if (ip_ranges_overlap(range, services->families[i].range))
            return refuse(r, text, "overlaps with the addresses of Services, ",
                          ip_range_text(services->families[i].range, taken));
    if (node_ranges_find(r->node_ranges, range, &owner) && !str_is(actor_name(r->actor), owner))
        return refuse(r, text, "overlaps with the pod range of node ", owner);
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
    for (struct mp_iter it = mp_items(given); mp_iter_next(&it);)
        if (!is_free(r, mp_str(it.value))) return false;
    if (!given.count && r->command->wants_ranges) give_ranges(r);
    return true;
}
