/* Helpers shared by the config_*.c files, which translate a pod's spec into CRI messages. */
#pragma once

#include "node/runtime/config.h"

#define CLUSTER_DOMAIN "cluster.local"

/* Allocates and initializes a CRI message in the arena, as in CONFIG_NEW(arena, Cri__Entry, CRI__ENTRY__INIT). */
#define CONFIG_NEW(arena, type, init) ((type *)config_copy((arena), &(type)init, sizeof(type)))
void *config_copy(struct arena *arena, const void *from, size_t size);

/* Appends to a repeated field of a message, which is an array of pointers. */
#define CONFIG_ADD(arena, message, field, item)                                                    \
    ((message)->field =                                                                            \
         config_more((arena), (message)->field, (message)->n_##field, sizeof(void *)),             \
     (message)->field[(message)->n_##field++] = (item))
/* Returns an array that holds the `count` items and has space for one more. It may be a copy of `items`. */
void *config_more(struct arena *arena, void *items, size_t count, size_t size);

Cri__Entry *config_entry(struct arena *arena, struct str key, struct str value);
/* Wraps an integer in a CRI message in the arena. Returns NULL if the value is not an integer. */
Cri__Int64 *config_int(struct arena *arena, struct mp value);

/* Returns which network, IPC, PID and user namespaces the pod's containers use: the node's, the pod's or their own. */
Cri__NamespaceOption *config_namespaces(struct mp spec, uint32_t first_id, struct arena *arena);
Cri__IdMapping *config_id_mapping(uint32_t first_id, struct arena *arena);
Cri__GroupsPolicy config_groups_policy(struct mp spec);
/* Returns the pod's fsGroup and supplementalGroups as an array in the arena. */
int64_t *config_groups(struct mp spec, struct arena *arena, size_t *count);
Cri__SELinuxOption *config_selinux(struct mp options, struct arena *arena);
int config_security(const struct container_plan *plan, struct arena *arena,
                    Cri__ContainerSecurityContext **out, struct error *err);

/* Builds the pod's DNS configuration, and appends any warnings to `warning`. It is defined in config_dns.c. */
Cri__DNSConfig *config_dns(const struct sandbox_plan *plan, struct arena *arena,
                           struct buf *warning);
