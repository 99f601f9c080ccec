/* The addresses and ports under which services are reached on this node ("frontends"), and what the
 * kernel's maps hold for each. Pure: changes go to a writer.
 *
 *   frontends.c  which service has an address and port, and what is wanted there
 *   elements.c   from what the kernel has to what is wanted, by few changes of elements */
#ifndef LOGSHIP_NODE_NETWORK_SERVICES_FRONTENDS_H
#define LOGSHIP_NODE_NETWORK_SERVICES_FRONTENDS_H

#include "base/list.h"
#include "base/map.h"
#include "node/network/services/plan.h"
#include "node/network/services/ruleset.h"

struct frontend_key { /* without padding */
    struct ip ip;
    uint8_t protocol;
    uint16_t port;
};

/* When several services want the same frontend, the first kind has it, so that nobody can take over a
 * service by naming its address in externalIPs; then the service that is first by its name. */
enum frontend_kind {
    FRONTEND_CLUSTER_IP,
    FRONTEND_BALANCER_IP,
    FRONTEND_EXTERNAL_IP,
    FRONTEND_NODE_PORT
};

struct frontend {
    struct frontend_key key;
    struct list candidates; /* of services, the first has it */
    struct list dirty;
    /* What the kernel has: */
    enum frontend_answer answers[PATHS];
    struct target *slots[PATHS]; /* by number */
    unsigned slot_counts[PATHS];
    uint32_t affinity_s;
    bool is_cluster_ip, is_guarded;
    struct ip_range *sources;
    unsigned source_count;
    /* Clients from outside took one way and take the other now: they must choose anew. */
    bool forgets_clients;
};

struct frontend_writer {
    void (*change)(struct frontend_writer *w, bool add, unsigned set, const struct nft_element *e);
};

struct frontends {
    struct view *view;
    const struct network_self *self;
    struct ruleset ruleset;
    struct map frontends; /* by key */
    struct list dirty;
    struct map self_refs, cluster_ip_refs; /* struct address_refs */
    struct buf self_released;              /* struct ip: see frontends_release_self */
    struct range_list own, pods;           /* what the kernel has */
    struct ip *node_ips;                   /* for node ports */
    unsigned node_ip_count;
    /* Clients may have to leave an endpoint: set by frontends_write, cleared by the caller. */
    bool udp_changed, affinity_changed;
    bool some_forget; /* see frontend.forgets_clients */
};

void frontends_init(struct frontends *f, struct view *v, const struct network_self *self);
void frontends_free(struct frontends *f); /* before the view */

/* Takes over the present state of a service. Its candidates are in s->user[VIEW_USER_SERVICES]. */
void frontends_put(struct frontends *f, struct view_service *s);
/* Takes over the addresses of this node. Then put all services again. */
void frontends_put_node(struct frontends *f);

/* Writes what has changed since the last call. */
void frontends_write(struct frontends *f, struct frontend_writer *w);
/* The kernel has nothing: the next frontends_write writes everything. */
void frontends_forget(struct frontends *f);

/* The service that has a frontend, and what is wanted there; valid until the next change. */
struct frontend_owner {
    istr ns;
    const char *name;
    enum frontend_kind kind;
    const struct frontend_plan *plan;
};
bool frontends_find(const struct frontends *f, const struct frontend_key *key,
                    struct frontend_owner *out);

/* Whether clients of this frontend may go on with this endpoint. */
bool frontends_keep(const struct frontends *f, const struct frontend_key *key,
                    const struct target *target);
bool frontends_keep_affinity(const struct frontends *f, const struct frontend_key *key,
                             const struct target *target);
/* All clients that had to leave an endpoint have left it. */
void frontends_left(struct frontends *f);

/* --- elements.c --- */

void frontend_write(struct frontends *f, struct frontend *frontend,
                    const struct frontend_plan *plan, enum frontend_kind kind,
                    struct frontend_writer *w);
/* Endpoints leave SET_SELF one transaction after they left their maps. A packet that was sent to one just before must
 * still be masqueraded if that pod is its client. */
void frontends_release_self(struct frontends *f, struct frontend_writer *w);
void frontend_free_slots(struct frontend *frontend);
void ranges_write(struct range_list *have, const struct range_list *want, enum service_set set,
                  struct frontend_writer *w);

#endif
