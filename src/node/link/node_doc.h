/* Writes the Node object that the agent sends to the masters: the body with the labels, and the
 * status with capacity, addresses and conditions. Pure. */
#ifndef LOGSHIP_NODE_NODE_DOC_H
#define LOGSHIP_NODE_NODE_DOC_H

#include "base/buf.h"
#include "base/mem.h"
#include "proto/codec/mp.h"
#include "proto/scalar/address.h"

#include <stdbool.h>
#include <stdint.h>

struct node_info {
    const char *name, *address;
    const char *other_address;          /* of the other family; NULL: none */
    const char *cpu, *memory, *storage; /* storage: the capacity for ephemeral-storage */
    unsigned pods;
    const char *const *labels; /* "key=value", NULL-terminated, or NULL */
    const char *agent_id;      /* of the agent's directory; NULL: it has none */
    const char *boot_id, *machine_id, *kernel, *os_image, *runtime, *architecture;
    const struct ip_range *ranges; /* pod ranges that the node brings, one of each family */
    unsigned range_count;
    unsigned port; /* of the node's server; 0: none */
    int64_t ready_since_s;
    bool pressure[3];            /* of memory, disk and process ids */
    const char *not_ready;       /* why the node cannot run pods, or NULL */
    const char *packets_dropped; /* why the machine drops packets of pods, or NULL */
    const char *unserved;        /* which Ingresses, routes and policies are left out, or NULL */
    const char *certificate;     /* what is wrong with that of the node's server, or NULL */
    const char *renewal; /* why its certificate for the masters is not renewed; NULL or "": it is */
    struct mp volumes_in_use; /* an array of names, or MP_END */
    bool brief;               /* write only the Ready condition */
};
void node_put_body(const struct node_info *f, struct buf *out);
void node_put_status(const struct node_info *f, struct buf *out);

#endif
