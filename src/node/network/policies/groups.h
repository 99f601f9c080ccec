/* Groups of addresses that rules refer to, each a set in the kernel: the pods that a peer of a
 * policy selects, or the ports with one name. A group is named by a key that says what it selects,
 * so that equal peers of different policies share one. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_GROUPS_H
#define LOGSHIP_NODE_NETWORK_POLICIES_GROUPS_H

#include "kube/selector/selector.h"
#include "node/network/view/view.h"

/* The keys, appended to `out`. A missing selector of namespaces: only `ns`. A missing selector of
 * pods: all. Several keys of one sort, one after the other, are the key of their union. */
void group_key_pods(struct str ns, struct mp namespaces, struct mp pods, struct buf *out);
void group_key_port(istr name, uint8_t protocol, struct buf *out);

/* What one of the joined keys selects. */
struct group_term {
    istr port; /* of a group of ports: the name */
    uint8_t protocol;
    istr ns; /* NULL: those that `namespaces` selects */
    struct selector *namespaces, *pods;
};

struct group {
    char *key;
    uint32_t key_len;
    unsigned id;      /* names its sets */
    struct list uses; /* for the user of the groups */
    bool used;        /* by the policies as they are now */
    bool is_port;
    struct group_term *terms;
    unsigned term_count, term_cap;
    struct map members; /* struct group_member */
};
/* An address, with a port if the group is one of ports. */
struct group_member {
    struct {
        struct ip ip;
        uint8_t protocol;
        uint16_t port;
    } place;
    unsigned count; /* of pods: an address may be given to a new pod before the old one has gone */
};

struct groups {
    struct view *view;
    struct map by_key;
    unsigned last_id;
    /* A member has come or gone. */
    void (*changed)(void *ctx, const struct group *g, const struct group_member *m, bool added);
    void *ctx;
};

/* The group with this key; a new one gets its members from the view. */
struct group *groups_need(struct groups *all, struct str key);
void groups_put_pod(struct groups *all, struct view_pod *pod); /* new, changed or gone */
/* The labels of a namespace have changed. */
void groups_put_namespace(struct groups *all, const struct view_namespace *ns);
/* Frees all groups that are not `used`. */
void groups_sweep(struct groups *all);
void groups_free(struct groups *all);

#endif
