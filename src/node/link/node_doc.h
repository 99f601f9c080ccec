/* Writes the Node object that the agent sends to the masters: the body with the labels, and the status with the
 * capacity, addresses and conditions. The functions do no I/O. */
#pragma once

#include "base/buf.h"
#include "base/mem.h"
#include "node/pod/reservation.h"
#include "proto/codec/mp.h"
#include "proto/node/program_version.h"
#include "proto/scalar/address.h"

#include <stdint.h>

struct node_info {
    const char *name, *address;
    const char *other_address; /* The node's address in the other IP family, or NULL. */
    /* The node's capacity for cpu, memory and ephemeral-storage. */
    const char *cpu, *memory, *storage;
    struct reservation_result reserved; /* The part of the capacity that is left for pods. */
    struct mp huge_pages; /* A map with the capacity for each size of huge pages, or MP_END. */
    unsigned pods;
    /* The node's labels as a NULL-terminated array of "key=value" strings, or NULL. */
    const char *const *labels;
    /* The ID that is stored in the agent's directory, or NULL if the agent has none. */
    const char *agent_id;
    const char *boot_id, *machine_id, *kernel, *os_image, *runtime, *architecture;
    /* A map with the fields `features` and `runtimeHandlers` of the status, or MP_END while they are unknown. */
    struct mp runtime_features;
    /* The pod ranges that the node requests, at most one for each IP family. */
    const struct ip_range *ranges;
    unsigned range_count;
    unsigned port; /* The port of the node's server, or 0 if it has none. */
    /* The SHA-256 of the certificate of the node's server, or "" if the node opens no tunnels to a server. */
    char fingerprint[65];
    /* The name of the version that a restart would run, or "" if that is the running one. */
    char installed[VERSION_TEXT];
    int64_t ready_since_s;
    /* Whether the node is under memory, disk and PID pressure, in that order. */
    bool pressure[3];
    const char *not_ready; /* The reason why the node cannot run pods, or NULL. */
    bool awaits_plugin;    /* That reason is only that the network plugin is missing. */
    /* The reason why the machine drops the packets of pods, or NULL. */
    const char *packets_dropped;
    /* A message that lists the Ingresses, routes and policies that the node does not serve, or NULL. */
    const char *unserved;
    const char *network_providers; /* The message of PROVIDERS_CONDITION, or NULL. */
    bool has_own_network;          /* The node runs with --cri or --cni-conf. */
    /* The problem with the certificate of the node's server, or NULL. */
    const char *certificate;
    /* The reason why the node's client certificate is not being renewed. It is NULL or empty if there is no problem. */
    const char *renewal;
    /* Why the files of pods are not published, and why disk usage is not measured. Each is NULL if all is well. */
    char *unpublished, *unmeasured;
    /* The array for status.volumesInUse, or MP_END if there is none. */
    struct mp volumes_in_use;
    /* A map with the `capacity` and the `allocatable` amounts of device plugins, or MP_END. */
    struct mp devices;
    struct mp images; /* The array for status.images, or MP_END if there is none. */
    bool brief;       /* If set, the status omits the pressure conditions and declaredFeatures. */
};
/* Returns the quantity of a resource that the node offers to pods. */
const char *node_allocatable(const struct node_info *f, enum reserved_resource resource);
void node_put_body(const struct node_info *f, struct buf *out);
void node_put_status(const struct node_info *f, struct buf *out);
