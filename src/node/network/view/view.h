/* The view is this node's cache of the objects that define the cluster network: nodes, namespaces, Services with their
 * endpoints, Ingresses, Gateway API objects, NetworkPolicies and, while policies exist, pods. It is built from records
 * that the masters send (kube/network/network_record.h), and keeps its contents while the masters are down.
 *
 * The components for Services, DNS, Ingresses, policies and routes read the view in place and are notified of changes.
 * Like the view itself, they run on the network thread, except that the DNS process has a view of its own. The view
 * does no I/O.
 *
 * The view has two parts, because nodes request pods only while policies exist. Each part starts with a full sync
 * (view_begin_sync, view_put for each record, view_end_sync) and then receives incremental changes. */
#pragma once

#include "base/list.h"
#include "base/map.h"
#include "kube/network/network_record.h"
#include "kube/network/service_spec.h"

enum view_part { VIEW_CLUSTER, VIEW_PODS, VIEW_PARTS };

/* The bookkeeping that the view keeps for each object. */
struct view_entry {
    /* Links the entry into the list of changes that the listeners have not seen yet. */
    struct list changed;
    char *key, *record;
    uint32_t key_len, record_len;
    uint32_t sync; /* The number of the last sync that included this entry. */
    enum network_type type;
};

/* A Node. In this and the other entry types, the names of nodes, namespaces, zones and ports are interned, and all
 * other names belong to the entry. A deleted entry is passed to the listeners one last time with `gone` set, and is
 * then freed. */
struct view_node {
    struct view_entry entry;
    istr name, zone;         /* `zone` is "" if it is unknown. */
    struct ip *ips;          /* The node's internal and external addresses. */
    struct ip_range *ranges; /* The node's pod CIDRs. */
    unsigned ip_count, range_count;
    bool is_proxy;     /* The node runs the proxy for Ingresses. */
    bool may_announce; /* The node may announce the addresses of load balancers. */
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
    istr name; /* The port's name, or "" if it has none. */
    uint8_t protocol;
    uint16_t port, node_port; /* `node_port` is 0 if there is none. */
    bool h2c;                 /* The port speaks HTTP/2 without TLS. */
};
struct view_endpoint {
    struct ip ip;
    uint8_t flags;        /* A mask of enum network_endpoint_flags. */
    istr node;            /* The endpoint's node, or NULL if it is unknown. */
    const char *hostname; /* The endpoint's hostname, or NULL if it has none. */
    /* The topology hints as NULL-terminated arrays. Each is NULL if there are no such hints. */
    const istr *zones, *nodes;
};
struct view_slice {
    struct view_entry entry;
    struct list link; /* Links the slice into its Service's `slices`. */
    struct view_service *service;
    uint8_t ip_size;
    /* The ports of the endpoints, which are matched to the Service's ports by name. */
    struct view_port *ports;
    struct view_endpoint *endpoints;
    unsigned port_count, endpoint_count;
    char *hostnames; /* The storage for the endpoints' `hostname` strings. */
    istr *hints;
    /* The cluster that has the endpoints if the slice is imported, and NULL otherwise. */
    istr cluster;
    bool is_fallback; /* The endpoints get connections only while no others are ready. */
    bool is_headless; /* Only DNS and Ingresses use the endpoints. */
};
enum view_service_type { SERVICE_CLUSTER_IP, SERVICE_HEADLESS, SERVICE_EXTERNAL_NAME };
enum { VIEW_USER_SERVICES, VIEW_USER_DNS, VIEW_USER_POLICIES, VIEW_USERS };
struct view_service {
    struct view_entry entry;
    istr ns;
    const char *name;
    /* This is false if the Service was deleted or has not arrived yet, so that the entry holds at most endpoints.
     * Listeners must then free their data in `user`. */
    bool exists;
    /* NodePort and LoadBalancer Services count as SERVICE_CLUSTER_IP. */
    enum view_service_type type;
    struct service_spec spec;
    struct ip *balancer_ips; /* The addresses from status.loadBalancer. */
    bool announced;          /* The nodes must announce balancer_ips on the local network. */
    bool has_other_proxy; /* The node does not forward the Service, but DNS and Ingresses use it. */
    struct view_port *ports;
    unsigned balancer_ip_count, port_count;
    struct list slices;
    void *user[VIEW_USERS]; /* One slot for each listener's private data. */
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
    struct doc *labels; /* Pods with equal labels share one document. */
    struct ip ips[2];
    struct view_port *ports; /* The pod's named ports. Their `port` is the container port. */
    unsigned port_count;
    bool gone;
    void *user;
};

struct view_ingress {
    struct view_entry entry;
    istr ns, class; /* `class` is "" if the Ingress names none. */
    const char *name;
    struct network_origin origin;
    struct doc *spec;
    bool gone;
};
struct view_class { /* An IngressClass. */
    struct view_entry entry;
    istr name;
    bool ours, is_default;
    bool gone;
};

/* A Gateway API object. entry.type gives its kind. */
struct view_gateway {
    struct view_entry entry;
    istr ns; /* This is "" for a cluster-scoped object. */
    const char *name;
    struct network_origin origin;
    struct doc *spec;
    bool gone;
};

/* The callbacks of a component that follows the view. Any of them may be NULL. view_settle calls them once for each
 * entry that has changed since its last call. `service` is also called if only the Service's endpoints changed. */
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
    /* Unlike the others, this is called as soon as an entry has got a new record or has been removed. */
    void (*record)(struct view_listener *l, const struct view_entry *e, bool removed);
    /* Called after all changes have been delivered, which is the time to act on them. */
    void (*settled)(struct view_listener *l);
};

struct view;
struct view *view_new(istr own_node);
void view_free(struct view *v);
/* Registers a listener. Call it before the first view_settle. */
void view_listen(struct view *v, struct view_listener *l);

/* Applies a record, but ignores NETWORK_REVISION records. If the record is damaged, it removes the object from the view
 * and returns E_INVALID. */
int view_put(struct view *v, const struct network_record *r, struct error *err);
/* Starts a full sync of one part. view_end_sync removes the entries that were not put again in between. If a sync is
 * interrupted, another full sync must follow. */
void view_begin_sync(struct view *v, enum view_part part);
/* Notes that all records up to this revision have been put, and completes the full sync if one is in progress. */
void view_end_sync(struct view *v, enum view_part part, uint64_t revision);
/* Returns the NETWORK_VERSION for which the view has received all records. Masters with a newer version have more
 * record types, so a new full sync is then needed. */
unsigned view_types(const struct view *v);
void view_set_types(struct view *v, unsigned types);
/* Notifies the listeners of all changes since the last call. It does nothing until VIEW_CLUSTER has been synced. */
void view_settle(struct view *v);
/* Returns the revision of this part, or 0 if it has never been synced. */
uint64_t view_revision(const struct view *v, enum view_part part);
/* Appends all records of one part, followed by a NETWORK_REVISION record, so that they can be saved to a file. */
void view_write(const struct view *v, enum view_part part, struct buf *out);
/* Returns a copy of the VIEW_CLUSTER part, without listeners, for use on another thread. */
struct view *view_copy(const struct view *v);

istr view_own_node(const struct view *v);
struct view_node *view_find_node(struct view *v, struct str name);
struct view_namespace *view_find_namespace(struct view *v, struct str name);
/* Returns the Service, or NULL if it does not exist. An entry that holds only endpoints is not returned. */
struct view_service *view_find_service(struct view *v, struct str ns, struct str name);
/* Returns the Service with this cluster IP, or NULL. */
struct view_service *view_find_cluster_ip(const struct view *v, struct ip ip);
unsigned view_policy_count(const struct view *v);
/* The view_next_* functions iterate like map_next. view_next_service also returns entries whose `exists` is false. */
struct view_entry *view_next_entry(const struct view *v, enum network_type type, size_t *i);
struct view_node *view_next_node(const struct view *v, size_t *i);
struct view_service *view_next_service(const struct view *v, size_t *i);
struct view_policy *view_next_policy(const struct view *v, size_t *i);
struct view_pod *view_next_pod(const struct view *v, size_t *i);
struct view_ingress *view_next_ingress(const struct view *v, size_t *i);
struct view_class *view_find_class(struct view *v, struct str name);
/* Iterates over the Gateway API objects of one type, which is NETWORK_GATEWAY_CLASS, NETWORK_GATEWAY, NETWORK_ROUTE or
 * NETWORK_GRANT. */
struct view_gateway *view_next_gateway(const struct view *v, enum network_type type, size_t *i);
struct view_gateway *view_find_gateway_class(struct view *v, struct str name);
