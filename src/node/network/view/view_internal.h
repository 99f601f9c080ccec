/* Declarations shared by the files that implement the view (view.h). */
#pragma once

#include "node/network/view/view.h"

struct view {
    istr own_node;
    /* For each type, maps "namespace\0name" to its struct view_entry. */
    struct map entries[NETWORK_TYPES];
    struct map cluster_ips; /* Maps a cluster IP (struct ip) to its struct view_service. */
    struct map labels;      /* The label documents that pods share, by digest. */
    struct list changed;    /* The entries whose changes the listeners have not seen yet. */
    struct list listeners;
    uint32_t sync[VIEW_PARTS];
    bool whole[VIEW_PARTS]; /* A full sync of this part is in progress. */
    uint64_t revision[VIEW_PARTS];
    unsigned types; /* The NETWORK_VERSION for which all records have been received. */
    struct buf key; /* A scratch buffer for lookup keys. */
};

static inline enum view_part view_part_of(enum network_type type)
{
    return type == NETWORK_POD ? VIEW_PODS : VIEW_CLUSTER;
}

struct view_entry *view_entry_find(struct view *v, enum network_type type, struct str ns,
                                   struct str name);

/* The view_parse_* functions (view_parse.c) free the entry's previous contents and fill it from the body of a record.
 * If the body is damaged, they return false and leave the entry empty. */
MUST_CHECK bool view_parse_node(struct view_node *n, struct mp body);
MUST_CHECK bool view_parse_service(struct view_service *s, struct mp body);
MUST_CHECK bool view_parse_slice(struct view_slice *s, struct mp body, struct str *service);
MUST_CHECK bool view_parse_pod(struct view *v, struct view_pod *p, struct mp body);
/* Frees the Service's contents and clears `exists`. */
void view_service_clear(struct view_service *s);
void view_slice_clear(struct view_slice *s);
void view_pod_clear(struct view *v, struct view_pod *p);
void view_node_clear(struct view_node *n);
