/* Tracks which cluster IPs and node ports are used by Services or reserved by IPAddress objects, and the ranges
 * from which addresses can be taken: those of the masters, and those of ready ServiceCIDRs.
 *
 * The state is updated on every change, and rebuilt from the world after a keyframe is loaded. The addresses and ports
 * of a command that is decided but not folded yet are reserved, so that two Services never get the same one, however
 * many are being created concurrently. Admission owns this state, and only the core thread may use it. */
#pragma once

#include "actors/admission/addresses/service_range.h"
#include "actors/objects/command/decision.h"

/* A range, and which of the addresses that the masters may choose from it are taken. Ranges may overlap. */
struct service_addresses {
    struct ip_range range;
    struct number_pool taken;
};
struct service_allocations {
    struct world *world;
    /* The first `family_count` elements are the masters' own ranges, starting with the default IP family. The ranges of
     * other ServiceCIDRs follow, and are current only after service_allocations_read_ranges. */
    struct service_addresses *ranges;
    unsigned range_count, family_count;
    bool ranges_are_stale;
    /* The cluster's pod ranges, which the owner sets. If there are none, the default is used. */
    struct ip_range pod_ranges[2];
    unsigned pod_range_count;
    struct map addresses; /* The taken addresses, whether or not a range contains them. */
    struct number_pool ports;
    struct list holds;
};

/* The reservation of a command's addresses and ports, which lasts from its decision until its events are folded. */
struct service_hold {
    struct list link;
    struct service_allocations *all;
    struct command *command;
    struct doc *body;
};

/* `ranges` must hold at least one range, and at most one per IP family. */
void service_allocations_init(struct service_allocations *a, struct world *w,
                              const struct ip_range *ranges, unsigned count);
void service_allocations_free(struct service_allocations *a);
void service_allocations_changed(struct service_allocations *a, const struct change *c);
void service_allocations_restored(struct service_allocations *a);
/* Brings `ranges` up to date, which may move its elements. */
void service_allocations_read_ranges(struct service_allocations *a);
bool service_allocations_has(const struct service_allocations *a, struct ip ip);
/* Reserves the addresses and node ports in `body`, which is the body that a decided command produces, or NULL. */
void service_allocations_hold(struct service_allocations *a, struct command *c, struct doc *body);
/* Releases the command's reserved addresses and ports, if it has any. */
void service_allocations_release(struct command *c);
