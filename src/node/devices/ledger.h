/* The ledger records which devices the plugins offer and which containers hold them, and it chooses devices for new
 * containers. It does no I/O and takes no locks. An empty ledger is {0}. */
#pragma once

#include "base/map.h"
#include "devices.pb-c.h"
#include "node/pod/device_source.h"

/* A list of device IDs that owns its strings. */
struct device_ids {
    char **items;
    size_t count, cap;
};
void device_ids_add(struct device_ids *ids, struct str id);
void device_ids_free(struct device_ids *ids);
#define device_ids_auto __attribute__((cleanup(device_ids_free)))

struct offered_device {
    const char *id;
    bool healthy;
    int64_t *numa_nodes;
    size_t numa_count;
};
/* The last list of devices that the plugin of one resource has sent. */
struct device_offer {
    struct arena *arena; /* It holds the offer itself, too. */
    const char *resource;
    bool connected;
    struct offered_device *devices; /* They are sorted by ID. */
    size_t count;
    struct device_offer *next;
};

/* The number of devices of one extended resource that a container requests. */
struct device_need {
    char container[64], resource[320];
    unsigned order; /* The container's place in the order of starts. */
    bool transient; /* The container ends before the next one starts. */
    size_t count;
};
/* Returns the needs of a pod in the order of its containers. The caller frees *out with mem_free. */
size_t device_needs_of(const struct device_pod *pod, struct device_need **out);

enum grant_state {
    GRANT_RESERVED,  /* The devices are given back if the pod cannot get all its others. */
    GRANT_COMMITTED, /* A container may be using the devices. */
    GRANT_OBSERVED,  /* The runtime has reported a container that names the devices. */
};
/* The devices that meet one need. */
struct device_grant {
    struct device_need need;
    struct device_ids ids;
    enum grant_state state;
    /* The plugin's encoded response to Allocate. It is empty if that call is still to be made. */
    struct buf response;
    bool pre_start; /* The plugin wants a call before each start of the container. */
    struct device_grant *next;
};
struct device_holder {
    char *uid;
    struct device_grant *grants;
    uint64_t waiting_ms; /* The time since which the pod has waited for devices, or 0. */
};

struct ledger {
    struct device_offer *offers; /* They are sorted by resource. */
    struct map holders;          /* Maps a pod's UID to its struct device_holder. */
    uint64_t reservations;       /* The number of grants that ledger_reserve has made. */
    /* The resources that were last seen in the Node without a plugin. Each name is both key and value. */
    struct map unmanaged;
};
void ledger_free(struct ledger *l);

/* --- offers (ledger_offers.c) --- */

/* Replaces the devices of a resource. IDs that are empty or not UTF-8 are skipped, and their number is returned. */
size_t ledger_set_offer(struct ledger *l, const char *resource, const Devices__DeviceList *list);
/* Records that the resource has a plugin that is not connected, so that none of its devices is allocatable. */
void ledger_disconnect(struct ledger *l, const char *resource);
/* Forgets the devices of a resource. Pods keep their grants. */
void ledger_withdraw(struct ledger *l, const char *resource);
void ledger_set_unmanaged(struct ledger *l, struct str resource, bool unmanaged);
struct device_offer *ledger_offer(const struct ledger *l, const char *resource);
/* Returns a device's health and topology. The result points into the ledger and to the arguments. */
struct held_device ledger_describe(const struct ledger *l, const char *resource, const char *id);
void ledger_each_allocatable(const struct ledger *l, held_device_fn *fn, void *arg);
/* Appends a map with the `capacity` and the `allocatable` amounts for the Node's status. */
void ledger_put_amounts(const struct ledger *l, struct buf *out);

/* --- grants (ledger_grants.c) --- */

/* Returns the pod's entry, and creates it if necessary. */
struct device_holder *ledger_holder(struct ledger *l, const char *uid);
/* Returns the first of the pod's grants, or NULL. */
struct device_grant *ledger_grants(const struct ledger *l, const char *uid);
struct device_grant *ledger_grant(const struct ledger *l, const char *uid,
                                  const struct device_need *need);
/* Lists the devices that could meet a need. `reusable` gets those that the pod holds for containers that run at other
 * times, and `available` gets both these and the free ones. Returns E_BUSY if they are too few. */
MUST_CHECK int ledger_candidates(const struct ledger *l, const char *uid,
                                 const struct device_need *need, struct device_ids *reusable,
                                 struct device_ids *available, struct error *err);
/* Reserves devices for a need without a grant. It takes reusable devices first, then those of `preferred` that are
 * available, and then any others. Returns E_BUSY if they are too few. */
MUST_CHECK int ledger_reserve(struct ledger *l, const char *uid, const struct device_need *need,
                              const struct device_ids *preferred, struct error *err);
/* Commits the pod's reserved devices, or gives them back. */
void ledger_settle(struct ledger *l, const char *uid, bool commit);
/* Checks the grants of a pod none of whose containers run. If a device is no longer healthy, the pod gives all of them
 * back, so that it can get others. Returns E_BUSY if a plugin is not connected. */
MUST_CHECK int ledger_review(struct ledger *l, const char *uid, struct error *err);
/* Adds a grant from an earlier run of the agent, and takes it over. An observed one displaces all grants that
 * contradict it and have not been observed. */
void ledger_restore(struct ledger *l, const char *uid, struct device_grant *grant);
/* Forgets a pod. Returns whether it held devices. */
bool ledger_release(struct ledger *l, const char *uid);
/* Fills in the error for a resource whose plugin is not connected, and returns E_BUSY. */
int ledger_plugin_missing(const char *resource, struct error *err);

/* --- stored forms (ledger_stored.c) --- */

/* Appends a checkpoint with all grants that are more than reserved. */
void ledger_put_checkpoint(const struct ledger *l, const char *boot_id, struct buf *out);
/* Restores a checkpoint, or returns E_CORRUPT. The plugins' responses from another boot are dropped, because the paths
 * of devices may have changed. */
MUST_CHECK int ledger_read_checkpoint(struct ledger *l, const char *boot_id, struct str bytes,
                                      struct error *err);
/* Appends the JSON for an annotation with which a container records the devices of its pod. */
void ledger_put_annotation(const struct ledger *l, const char *uid, struct buf *out);
/* Restores the grants in the annotation of a container that has not exited. */
MUST_CHECK int ledger_read_annotation(struct ledger *l, struct str text, struct error *err);
