/* Lists the node label keys that a pod's node selector and node affinity mention. Two nodes with the same values for
 * these keys are selected and preferred equally by the pod. This code does no I/O. */
#ifndef LOGSHIP_ACTORS_SCHEDULER_PODS_NODE_KEYS_H
#define LOGSHIP_ACTORS_SCHEDULER_PODS_NODE_KEYS_H

#include "proto/codec/mp.h"

/* The key that stands for the node's name, which matchFields selects. Its address differs from every interned key. */
extern const char node_key_name[];

struct node_keys {
    istr *
        at; /* The keys, sorted and without duplicates. The caller frees the array with mem_free. */
    uint32_t count;
};
struct node_keys node_keys_read(struct mp node_selector, struct mp node_affinity);

#endif
