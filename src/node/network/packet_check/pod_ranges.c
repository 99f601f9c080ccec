#include "node/network/packet_check/pod_ranges.h"

struct ip_range pod_ranges_whole(const struct view *v, const struct ip_range *masters,
                                 unsigned count, struct ip_range own)
{
    const struct view_node *n;
    struct ip_range whole = own;
    for (unsigned i = 0; i < count; i++)
        if (ip_range_contains(masters[i], own.first)) return masters[i];
    for (size_t i = 0; (n = view_next_node(v, &i));)
        for (unsigned k = 0; !n->gone && k < n->range_count; k++)
            while (n->ranges[k].first.size == own.first.size &&
                   !ip_range_contains(whole, n->ranges[k].first))
                whole = ip_range_around(own.first, (uint8_t)(whole.bits - 1));
    return whole;
}

unsigned pod_ranges_ends(const struct peer_routes *peers, struct ip out[POD_RANGES_ENDS])
{
    const struct ip_range *first = NULL, *last = NULL;
    for (size_t i = 0; i < peers->count; i++) {
        const struct ip_range *r = &peers->items[i].range;
        if (r->first.size != 4) continue;
        if (!first || memcmp(r->first.bytes, first->first.bytes, 4) < 0) first = r;
        if (!last || memcmp(r->first.bytes, last->first.bytes, 4) > 0) last = r;
    }
    if (!first) return 0;
    out[0] = ip_range_last(*first);
    out[1] = ip_range_last(*last);
    return first == last ? 1 : 2;
}
