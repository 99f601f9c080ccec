/* Compiled ResourceSlices (slice.c), and the pools that they form, with what is allocated from them (pool.c). This
 * header is private to this directory. */
#pragma once

#include "base/arena.h"
#include "base/digest.h"
#include "base/list.h"
#include "base/map.h"
#include "proto/codec/mp.h"

/* A set of the devices of one slice, with a bit for each. */
typedef unsigned __int128 device_set;
enum { SLICE_DEVICES_MAX = 128 };

static inline device_set device_set_of(uint32_t index)
{
    return (device_set)1 << index;
}
static inline uint32_t device_set_size(device_set s)
{
    return (uint32_t)(__builtin_popcountll((uint64_t)s) +
                      __builtin_popcountll((uint64_t)(s >> 64)));
}
/* Returns the lowest index in a set that is not empty. */
static inline uint32_t device_set_first(device_set s)
{
    uint64_t low = (uint64_t)s;
    return (uint32_t)(low ? __builtin_ctzll(low) : 64 + __builtin_ctzll((uint64_t)(s >> 64)));
}

/* The scratch data of lookahead.c for something that requests compete for. */
struct device_bin {
    uint64_t round, visit;
    uint32_t room, used;
    uint32_t edges; /* One more than the index of the last edge into the bin, or 0. */
};

/* A shared counter of a pool, or a capacity of a device. */
struct device_counter {
    struct str name;
    struct mp spec;
    int64_t value;
    __int128 left;   /* This is negative if the driver has lowered the value below its use. */
    uint64_t number; /* Identifies a shared counter, and is equal in every process. */
    struct device_bin bin;
};

struct device_counters {
    struct str name;
    struct device_counter *items;
    uint32_t count;
};

struct device_draw {
    struct device_counter *counter;
    int64_t amount;
};

struct device {
    struct device_slice *slice;
    uint32_t index;
    bool is_shared; /* The device allows multiple allocations. */
    bool has_taints;
    struct str name;
    struct mp spec;
    istr node;                         /* The only node that has the device, or NULL. */
    struct digest shape;               /* The digest of everything that a selector can read. */
    struct device_counters capacities; /* This is empty unless the device is shared. */
    /* What the device takes from shared counters while it is allocated. It is set in usable pools only. */
    struct device_draw *draws;
    uint32_t draw_count;

    /* The remaining members are scratch data of search.c. */
    uint64_t search;    /* The number of the search that has set `position` and `signature`. */
    uint32_t position;  /* The index of the device's first candidate. */
    uint32_t picks;     /* The number of times that the search holds the device. */
    uint32_t consumers; /* The picks without administrative access. */
    uint32_t claim;     /* The claim of the last pick. */
    uint64_t signature; /* Devices with equal signatures are interchangeable. */
    struct device_bin bin;
};

struct device_slice {
    struct arena *memory;
    struct mp spec;
    struct str name, driver, pool_name;
    int64_t generation, pool_size;
    istr node;
    struct mp node_selector;
    bool is_on_all_nodes, has_binding_conditions;
    struct device_pool *pool;
    struct list link; /* Links the slice into its pool. */
    struct device *devices;
    uint32_t count;
    struct device_counters *sets;
    uint32_t set_count;
    struct digest shapes; /* The digest of the shapes of all devices. */
    device_set network;   /* The devices that name no node. */
    /* The devices that are in an allocation, and those among them that cannot be in another one. */
    device_set allocated, blocked;
};

struct device_slice *device_slice_new(struct str name, struct mp spec);
void device_slice_free(struct device_slice *slice);
/* Orders slices by driver, pool and name. Those with binding conditions come last, because they make a pod wait. */
int device_slice_compare(const struct device_slice *a, const struct device_slice *b);
/* Returns the node selector of the device or of its slice, which may be missing. */
struct mp device_node_selector(const struct device *d);
struct device_counter *device_counters_find(const struct device_counters *set, struct str name);

static inline bool device_is_allocated(const struct device *d)
{
    return (d->slice->allocated & device_set_of(d->index)) != 0;
}

enum device_pool_state { POOL_CHANGED, POOL_USABLE, POOL_INCOMPLETE, POOL_INVALID };

/* A pool exists while it has slices or allocations, because allocations outlive a driver's restart. */
struct device_pool {
    struct list slices;
    istr node;       /* The node of all slices, or NULL if there may be several. */
    struct map uses; /* What is allocated, by device name. */
    /* device_pool_resolve derives the next members. */
    enum device_pool_state state;
    int64_t generation;
    char *problem;
    struct map devices;
    size_t name_len;
    char name[]; /* The name has the form "driver/pool". */
};

struct device_pool *device_pool_new(struct str name);
void device_pool_free(struct device_pool *pool);
void device_pool_add(struct device_pool *pool, struct device_slice *slice);
void device_pool_remove(struct device_slice *slice);
/* Brings the state up to date. This is deferred until a pool is needed, because its slices change in bursts. */
void device_pool_resolve(struct device_pool *pool);
/* Adds an item of an allocation's results if `sign` is 1, or subtracts it if it is -1. Returns whether that affects any
 * node, and stores the node, or NULL if there may be several. */
bool device_pool_count(struct device_pool *pool, struct mp result, int sign, istr *node);

/* Returns whether devices may be allocated from the slice. */
static inline bool device_slice_is_usable(const struct device_slice *slice)
{
    if (slice->pool->state == POOL_CHANGED) device_pool_resolve(slice->pool);
    return slice->pool->state == POOL_USABLE && slice->generation == slice->pool->generation;
}
