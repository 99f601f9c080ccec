/* Claims that get their volume only when their pod gets a node (WaitForFirstConsumer): on which nodes
 * there is a volume for them, or can be one. Core thread only. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_DELAYED_CLAIMS_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_DELAYED_CLAIMS_H

#include "actors/objects/volumes/volume_index.h"
#include "actors/scheduler/pods/driver_index.h"

/* A volume that nobody has claimed. Most volumes of one node name it by its label: they are found
 * without comparing all others with each node. */
struct volume_candidate {
    struct str host;       /* the only hostname that it allows; empty: by its whole node affinity */
    uint32_t rank;         /* 0 suits the claim best */
    struct object *volume; /* a reference */
};

struct queue;

struct delayed_claim {
    int64_t bytes;
    istr node;                           /* a volume is being made here; NULL: nowhere yet */
    struct object *class;                /* a reference, if volumes can be made; else NULL */
    const struct driver_index *rooms;    /* if its driver says where it has room; else NULL */
    struct volume_candidate *candidates; /* by host and rank */
    uint32_t count, cap;
};

/* Where claims, volumes and their users are looked up. */
struct volume_source {
    struct world *world;
    const struct volume_index *index;
    const struct driver_index *drivers;
    const struct claim_users *users;
    const struct queue *queue;
    uint64_t now_ms;
};

/* False: any node will do. Free *out if true. */
bool delayed_claim_read(const struct volume_source *from, const struct object *claim,
                        struct delayed_claim *out);
void delayed_claim_free(struct delayed_claim *c);
/* Whether the node can have a volume for each of the claims. `taken` has room for `count`
 * volumes. */
bool delayed_claims_allow(const struct delayed_claim *claims, uint32_t count,
                          const struct object **taken, const struct object *node);
/* The class could make the claim's volume for this node, if its driver had room there. */
bool delayed_claim_lacks_room(const struct delayed_claim *c, const struct object *node);
struct digest delayed_claim_digest(const struct delayed_claim *c);

#endif
