/* Lists the node label keys that a pod's node selector and node affinity mention. Two nodes with the same values for
 * these keys are selected and preferred equally by the pod. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* The key that stands for the node's name, which matchFields selects. Its address differs from every interned key. */
extern const char node_key_name[];

struct node_keys {
    istr *at; /* The keys, sorted and without duplicates. They are held (base/intern.h). */
    uint32_t count;
};
struct node_keys node_keys_read(struct mp node_selector, struct mp node_affinity);
void node_keys_free(struct node_keys *keys);
/* Returns the key with this text, which must be among the keys of an existing pod view. */
istr node_key_find(struct str text);
/* These work like istr_retain and istr_release, but also accept NULL and node_key_name. */
void node_key_retain(istr key);
void node_key_release(istr key);
