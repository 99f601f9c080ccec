/* What the files of this controller share. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_GATEWAY_GATEWAY_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_GATEWAY_GATEWAY_INTERNAL_H

#include "actors/controllers/common/actor_index.h"
#include "actors/controllers/common/proxy_nodes.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/tally.h"
#include "kube/gateway/gateway.h"
#include "proto/object/object_fields.h"

struct gateway_controller {
    struct reconciler reconciler;
    struct gateway_lookup lookup; /* read from the world */
    struct proxy_nodes proxies;
    struct map certificates;    /* uid of a Secret -> what was found in it (certificates.c) */
    struct map path_matches;    /* matches for each path of a hostname (path_matches.c) */
    struct actor_index routes;  /* by the namespace and name of each parent (attachments.c) */
    struct map listener_counts; /* by the same key: the attached routes of each listener */
    struct tally port_claims;   /* listeners by port and protocol (ports.c) */
    unsigned char ports[GATEWAY_PORTS];
    bool ports_known;
    bool backends_changed;  /* Services or numbers of matches: routes are looked at again soon */
    uint64_t next_count_ms; /* the next status of a Gateway is written then at the earliest */
    uint64_t next_sweep_ms; /* the same for backends_changed */
};

/* certificates.c: Secrets of type kubernetes.io/tls */
bool secret_is_for_tls(const struct object *secret);
/* Does it hold a certificate and its key? */
bool certificate_is_good(struct gateway_controller *c, struct object *secret);
void certificate_forget(struct gateway_controller *c, const struct uid *secret);
void certificates_forget(struct gateway_controller *c);

/* path_matches.c: more matches for a path than proxies try */
void path_matches_follow(struct gateway_controller *c,
                         const struct change *change); /* of an HTTPRoute */
void path_matches_restore(struct gateway_controller *c);
void path_matches_free(struct gateway_controller *c);
/* Without a reason, as the route is accepted; text NULL: it has no such path. */
struct gateway_fault path_matches_check(struct gateway_controller *c, const struct object *route);

/* attachments.c */
/* Adds a version of a route (sign 1), or removes it (-1). */
void attachments_update(struct gateway_controller *c, const struct object *route, int sign);
void attachments_gateway_changed(struct gateway_controller *c, const struct object *gateway);
void attachments_namespace_changed(struct gateway_controller *c, istr ns);
/* Appends the routes that name the Gateway, whether it accepts them or not. */
void attachments_routes(const struct gateway_controller *c, const struct object *gateway,
                        struct actor_list *out);
/* Returns the number of attached routes for each listener. It is valid until the next change. */
const uint32_t *attachments_count(struct gateway_controller *c, const struct object *gateway,
                                  const struct gateway_listener *listeners, unsigned count);
void attachments_restore(struct gateway_controller *c);
void attachments_free(struct gateway_controller *c);

/* ports.c */
void ports_read(struct gateway_controller *c);
/* Follows the change of a Gateway. Returns true if it may affect other Gateways. */
bool ports_follow(struct gateway_controller *c, const struct change *change);

/* facts.c */
void gateway_lookup_init(struct gateway_controller *c);
/* Is there such a Gateway, and is its class served here? */
const struct object *gateway_served(const struct gateway_controller *c, istr ns, struct str name);
bool gateway_is_ours(const struct gateway_controller *c, const struct object *gateway);
bool gateway_class_is_ours(const struct object *class);

/* conditions.c: a new list of conditions, where a time stays as long as the condition's status does. */
struct gateway_conditions {
    const struct object *object;
    struct mp old; /* the conditions so far */
    int64_t now_s;
    struct record_list list;
};
/* True with `good` as the reason, or False with the fault. */
void conditions_add(struct gateway_conditions *c, const char *type, const char *good,
                    const struct gateway_fault *fault);

/* status_*.c: the new statuses, as encoded maps. */
void gateway_class_status(const struct object *class, int64_t now_s, struct buf *out);
void gateway_status(struct gateway_controller *c, const struct object *gateway, int64_t now_s,
                    struct buf *out);
void gateway_route_status(struct gateway_controller *c, const struct object *route, int64_t now_s,
                          struct buf *out);

#endif
