/* What the files share that translate a pod's spec for the runtime. */
#ifndef LOGSHIP_NODE_RUNTIME_CONFIG_INTERNAL_H
#define LOGSHIP_NODE_RUNTIME_CONFIG_INTERNAL_H

#include "node/runtime/config.h"

#define CLUSTER_DOMAIN "cluster.local"

/* A new message in the arena: CONFIG_NEW(arena, Cri__Entry, CRI__ENTRY__INIT). */
#define CONFIG_NEW(arena, type, init) ((type *)config_copy((arena), &(type)init, sizeof(type)))
void *config_copy(struct arena *arena, const void *from, size_t size);

/* Appends to a repeated field of a message, which is an array of pointers. */
#define CONFIG_ADD(arena, message, field, item)                                                    \
    ((message)->field =                                                                            \
         config_more((arena), (message)->field, (message)->n_##field, sizeof(void *)),             \
     (message)->field[(message)->n_##field++] = (item))
/* Returns the array of `count` items, with space for one more. */
void *config_more(struct arena *arena, void *items, size_t count, size_t size);

Cri__Entry *config_entry(struct arena *arena, struct str key, struct str value);
Cri__Int64 *config_int(struct arena *arena, struct mp value); /* NULL: there is none */

/* config_security.c */
Cri__NamespaceOption *config_namespaces(struct mp spec, struct arena *arena);
/* The pod's fsGroup and supplementalGroups, as an array in the arena. */
int64_t *config_groups(struct mp spec, struct arena *arena, size_t *count);
Cri__SELinuxOption *config_selinux(struct mp options, struct arena *arena);
int config_security(const struct container_plan *plan, struct arena *arena,
                    Cri__ContainerSecurityContext **out, struct error *err);

/* config_dns.c. Appends to *warning. */
Cri__DNSConfig *config_dns(const struct sandbox_plan *plan, struct arena *arena,
                           struct buf *warning);

#endif
