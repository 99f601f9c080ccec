/* Tracks the address groups that NetworkPolicy rules refer to, each of which becomes an nftables set. A group holds
 * either the pods that a policy peer selects, or the container ports that have a given name. Its key describes what it
 * selects, so identical peers in different policies share one group. Nothing here does I/O. */
#pragma once

#include "kube/selector/selector.h"
#include "node/network/view/view.h"

/* group_key_pods and group_key_port append a group's key to `out`. A missing namespace selector selects only `ns`, and
 * a missing pod selector selects all pods. Concatenating several keys of the same type gives the key of their union. */
void group_key_pods(struct str ns, struct mp namespaces, struct mp pods, struct buf *out);
void group_key_port(istr name, uint8_t protocol, struct buf *out);

/* One term of a group, which corresponds to one of the concatenated keys. */
struct group_term {
    istr port; /* The port name, in a group of ports. */
    uint8_t protocol;
    istr ns; /* The namespace, or NULL for all namespaces that `namespaces` selects. */
    struct selector *namespaces, *pods;
};

struct group {
    char *key;
    uint32_t key_len;
    unsigned id; /* The number used in the names of the group's sets. */
    /* The generations that use the group. generation.c maintains this list. */
    struct list uses;
    bool used; /* The current policies use the group, so groups_sweep keeps it. */
    bool is_port;
    struct group_term *terms;
    unsigned term_count, term_cap;
    struct map members; /* The group's struct group_member entries, keyed by their `place`. */
};
/* An address in a group, with a protocol and port if it is a group of ports. */
struct group_member {
    struct {
        struct ip ip;
        uint8_t protocol;
        uint16_t port;
    } place;
    /* The number of pods with this address. A new pod may get an address before the old pod has been removed. */
    unsigned count;
};

struct groups {
    struct view *view;
    struct map by_key;
    unsigned last_id;
    /* Called when a member joins or leaves a group. */
    void (*changed)(void *ctx, const struct group *g, const struct group_member *m, bool added);
    void *ctx;
};

/* Returns the group with this key. If it does not exist yet, it is created and filled from the pods in the view. */
struct group *groups_need(struct groups *all, struct str key);
/* Updates the groups for a pod that was added, changed or deleted. */
void groups_put_pod(struct groups *all, struct view_pod *pod);
/* Updates the groups after the labels of a namespace have changed. */
void groups_put_namespace(struct groups *all, const struct view_namespace *ns);
/* Frees all groups that are not `used`. */
void groups_sweep(struct groups *all);
void groups_free(struct groups *all);
