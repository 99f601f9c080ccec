/* Which cluster addresses and node ports are in use by Services, or reserved by IPAddresses.
 *
 * Updated with every change, and built anew from the world after a keyframe. What was decided and
 * is not folded yet is held, so that no two Services get the same number, however many are being
 * created. Belongs to admission; core thread only. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ADDRESSES_SERVICE_ALLOCATIONS_H
#define LOGSHIP_ACTORS_ADMISSION_ADDRESSES_SERVICE_ALLOCATIONS_H

#include "actors/admission/addresses/service_range.h"
#include "actors/objects/command/decision.h"

struct service_addresses { /* of one IP family */
    struct ip_range range;
    struct number_pool taken;
};
struct service_allocations {
    struct world *world;
    struct service_addresses families[2]; /* the first one is that of most Services */
    unsigned family_count;
    struct number_pool ports;
    struct list holds;
};

struct service_hold { /* of a command, from its decision until its events are folded */
    struct list link;
    struct service_allocations *all;
    struct command *command;
    struct doc *body;
};

/* One range of each family, at least one. */
void service_allocations_init(struct service_allocations *a, struct world *w,
                              const struct ip_range *ranges, unsigned count);
void service_allocations_free(struct service_allocations *a);
void service_allocations_changed(struct service_allocations *a, const struct change *c);
void service_allocations_restored(struct service_allocations *a);
/* Holds the numbers in the body that a decided command leaves (or NULL). */
void service_allocations_hold(struct service_allocations *a, struct command *c, struct doc *body);
void service_allocations_release(struct command *c); /* nothing happens when it holds nothing */

#endif
