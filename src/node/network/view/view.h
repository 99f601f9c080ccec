/* What this node knows of the cluster's network: nodes, namespaces, services with their endpoints,
 * network policies and, while there are policies, pods. It is made from the masters' records
 * (kube/network/network_record.h) and outlives their absence.
 *
 * The users of the view (services, DNS, policies, routes) read it in place and are told what
 * changes. They run on the network's thread, like everything here. Pure: no I/O.
 *
 * Records come in two parts, since nodes ask for pods only while there are policies. Each part is
 * told as a whole first (view_begin_sync, view_put ..., view_end_sync), then by its changes. */
#ifndef LOGSHIP_NODE_NETWORK_VIEW_VIEW_H
#define LOGSHIP_NODE_NETWORK_VIEW_VIEW_H

#include "base/list.h"
#include "base/map.h"
#include "kube/network/network_record.h"
#include "kube/network/service_spec.h"

enum view_part { VIEW_CLUSTER, VIEW_PODS, VIEW_PARTS };

/* The view's own facts about an entry. */
struct view_entry {
    struct list changed; /* among those that the listeners have to be told about */
    char *key, *record;
    uint32_t key_len, record_len;
    uint32_t sync; /* in which sync it came last */
    enum network_type type;
};

/* Names of nodes, namespaces, zones and ports are interned; those of other objects belong to the
 * entry. An entry with `gone` set is told to the listeners a last time, and then freed. */
struct view_node {
    struct view_entry entry;
    istr name, zone;         /* zone: "" if unknown */
    struct ip *ips;          /* internal and external addresses */
    struct ip_range *ranges; /* of its pods */
    unsigned ip_count, range_count;
    bool is_proxy; /* for Ingresses */
    bool is_ready;
    bool is_kubelet;
    bool gone;
};

struct view_namespace {
    struct view_entry entry;
    istr name;
    struct doc *labels;
    bool gone;
};

struct view_port {
    istr name; /* "" if it has none */
    uint8_t protocol;
    uint16_t port, node_port; /* node_port 0: none */
    bool h2c;                 /* it speaks HTTP/2 without TLS */
};
struct view_endpoint {
    struct ip ip;
    uint8_t flags;             /* enum network_endpoint_flags */
    istr node;                 /* NULL: unknown */
    const char *hostname;      /* NULL: none */
    const istr *zones, *nodes; /* hints, NULL-terminated; NULL: none */
};
struct view_slice {
    struct view_entry entry;
    struct list link; /* in its service */
    struct view_service *service;
    uint8_t ip_size;
    struct view_port *ports; /* of the endpoints, by the names of the service's ports */
    struct view_endpoint *endpoints;
    unsigned port_count, endpoint_count;
    char *hostnames; /* what the endpoints point to */
    istr *hints;
};
enum view_service_type { SERVICE_CLUSTER_IP, SERVICE_HEADLESS, SERVICE_EXTERNAL_NAME };
enum { VIEW_USER_SERVICES, VIEW_USER_DNS, VIEW_USER_POLICIES, VIEW_USERS };
struct view_service {
    struct view_entry entry;
    istr ns;
    const char *name;
    /* False: it has gone, or has not come yet; only endpoints are there. Free what `user` holds. */
    bool exists;
    enum view_service_type type; /* CLUSTER_IP: also of NodePort and LoadBalancer */
    struct service_spec spec;
    struct ip *balancer_ips; /* of status.loadBalancer */
    bool announced;          /* balancer_ips are to be announced by nodes */
    struct view_port *ports;
    unsigned balancer_ip_count, port_count;
    struct list slices;
    void *user[VIEW_USERS]; /* for the listeners */
};

struct view_policy {
    struct view_entry entry;
    istr ns;
    const char *name;
    struct network_origin origin;
    struct doc *spec;
    bool gone;
    void *user;
};
struct view_pod {
    struct view_entry entry;
    istr ns, node;
    const char *name;
    struct doc *labels; /* equal labels are the same document */
    struct ip ips[2];
    struct view_port *ports; /* the named ones; `port` is the container's */
    unsigned port_count;
    bool gone;
    void *user;
};

struct view_ingress {
    struct view_entry entry;
    istr ns, class; /* class: "" if it has none */
    const char *name;
    struct network_origin origin;
    struct doc *spec;
    bool gone;
};
struct view_class { /* an IngressClass */
    struct view_entry entry;
    istr name;
    bool ours, is_default;
    bool gone;
};

/* An object of the Gateway API; entry.type says of which kind. */
struct view_gateway {
    struct view_entry entry;
    istr ns; /* "" if cluster-scoped */
    const char *name;
    struct network_origin origin;
    struct doc *spec;
    bool gone;
};

/* Each function may be NULL. They are called from view_settle, once for each entry that changed
 * since the last time; `service` also if only its endpoints did. */
struct view_listener {
    struct list link;
    void (*node)(struct view_listener *l, struct view_node *n);
    void (*ns)(struct view_listener *l, struct view_namespace *n);
    void (*service)(struct view_listener *l, struct view_service *s);
    void (*policy)(struct view_listener *l, struct view_policy *p);
    void (*pod)(struct view_listener *l, struct view_pod *p);
    void (*ingress)(struct view_listener *l, struct view_ingress *i);
    void (*class)(struct view_listener *l, struct view_class *c);
    void (*gateway)(struct view_listener *l, struct view_gateway *g);
    void (*settled)(struct view_listener *l); /* after all of them: time to act */
};

struct view;
struct view *view_new(istr own_node);
void view_free(struct view *v);
void view_listen(struct view *v, struct view_listener *l); /* before the first view_settle */

/* Applies a record; REVISION is ignored. E_INVALID: it is damaged, and the view has nothing in its
 * place. */
int view_put(struct view *v, const struct network_record *r, struct error *err);
/* The whole part follows: what is not put again until view_end_sync has gone. When a sync breaks off,
 * another one has to follow. */
void view_begin_sync(struct view *v, enum view_part part);
/* The records up to this revision have been put. */
void view_end_sync(struct view *v, enum view_part part, uint64_t revision);
/* The NETWORK_VERSION in which the masters have told everything. With a newer release
 * they know more, and have to tell everything anew. */
unsigned view_types(const struct view *v);
void view_set_types(struct view *v, unsigned types);
/* Tells the listeners what has changed. Does nothing while the part VIEW_CLUSTER was never told. */
void view_settle(struct view *v);
uint64_t view_revision(const struct view *v, enum view_part part); /* 0: never told */
/* The whole part as records, with REVISION last: for a file. */
void view_write(const struct view *v, enum view_part part, struct buf *out);
/* A view with the same part VIEW_CLUSTER and no listeners, for another thread. */
struct view *view_copy(const struct view *v);

istr view_own_node(const struct view *v);
struct view_node *view_find_node(struct view *v, struct str name);
struct view_namespace *view_find_namespace(struct view *v, struct str name);
/* NULL unless it exists. */
struct view_service *view_find_service(struct view *v, struct str ns, struct str name);
/* The service with this cluster IP, or NULL. */
struct view_service *view_find_cluster_ip(const struct view *v, struct ip ip);
unsigned view_policy_count(const struct view *v);
/* For loops like those of map_next. Services may be there that do not exist (see above). */
struct view_node *view_next_node(const struct view *v, size_t *i);
struct view_namespace *view_next_namespace(const struct view *v, size_t *i);
struct view_service *view_next_service(const struct view *v, size_t *i);
struct view_policy *view_next_policy(const struct view *v, size_t *i);
struct view_pod *view_next_pod(const struct view *v, size_t *i);
struct view_ingress *view_next_ingress(const struct view *v, size_t *i);
struct view_class *view_find_class(struct view *v, struct str name);
/* `type`: NETWORK_GATEWAY_CLASS, NETWORK_GATEWAY, NETWORK_ROUTE or NETWORK_GRANT. */
struct view_gateway *view_next_gateway(const struct view *v, enum network_type type, size_t *i);
struct view_gateway *view_find_gateway_class(struct view *v, struct str name);

#endif
