/* Declarations that the files of the Gateway API controller share. The controller writes the status of GatewayClasses,
 * Gateways and HTTPRoutes. */
#pragma once

#include "actors/controllers/common/proxy_nodes.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/sorted_index.h"
#include "actors/controllers/common/tally.h"
#include "kube/gateway/gateway.h"
#include "proto/object/object_fields.h"

struct gateway_controller {
    struct reconciler reconciler;
    /* The callbacks through which the rules in kube/gateway read the world. */
    struct gateway_lookup lookup;
    struct proxy_nodes proxies;
    /* Maps the UID of a Secret to the cached result of checking its certificate (certificates.c). */
    struct map certificates;
    /* The number of route matches for each combination of hostname and path (path_matches.c). */
    struct map path_matches;
    /* The HTTPRoutes, indexed by the namespace and name of each of their parents (attachments.c). */
    struct sorted_index routes;
    /* The HTTPRoutes by the Services that they name, and the Gateways by their Secrets (references.c). */
    struct sorted_index references;
    /* The number of routes attached to each listener, keyed by the namespace and name of the Gateway. */
    struct map listener_counts;
    /* The number of listeners for each combination of port and protocol (ports.c). */
    struct tally port_claims;
    unsigned char ports[GATEWAY_PORTS];
    bool ports_known;
    /* All routes must be rechecked soon, because a path has crossed the limit on matches. */
    bool limits_changed;
    /* The recheck of all routes that limits_changed requests does not start before this time. */
    uint64_t next_sweep_ms;
};

/* Returns whether the Secret has the type kubernetes.io/tls (certificates.c). */
bool secret_is_for_tls(const struct object *secret);
/* Returns whether the Secret holds a certificate and its key. The result is cached for each revision of the Secret.
 * Returns true if the system has no token issuer that can perform the check. */
bool certificate_is_good(struct gateway_controller *c, struct object *secret);
void certificate_forget(struct gateway_controller *c, const struct uid *secret);
void certificates_forget(struct gateway_controller *c);

/* --- path_matches.c: detects paths that have more matches than the proxies try --- */
/* Updates the match counts after a change of an HTTPRoute. */
void path_matches_follow(struct gateway_controller *c, const struct change *change);
void path_matches_free(struct gateway_controller *c);
/* Returns a warning if one of the route's paths has too many matches. The fault has no reason, because the route is
 * still accepted. Its text is NULL if there is no such path. */
struct gateway_fault path_matches_check(struct gateway_controller *c, const struct object *route);

/* --- attachments.c --- */
/* Adds a version of a route to the index if `sign` is 1, or removes it if `sign` is -1. It also adjusts the cached
 * route counts of the listeners that the route is attached to. */
void attachments_update(struct gateway_controller *c, const struct object *route, int sign);
void attachments_gateway_changed(struct gateway_controller *c, const struct object *gateway);
void attachments_namespace_changed(struct gateway_controller *c, istr ns);
/* Queues the routes that name the Gateway, whether it accepts them or not. */
void attachments_queue_routes(struct gateway_controller *c, const struct object *gateway,
                              uint64_t cause);
/* Counts the Gateway's routes, unless that has been done. Returns false if the item must continue in a later turn. */
bool attachments_count(struct gateway_controller *c, const struct object *gateway,
                       struct work_item *item);
/* Returns the number of attached routes for each listener, once attachments_count has returned true. */
const uint32_t *attachments_by_listener(const struct gateway_controller *c,
                                        const struct object *gateway);
void attachments_free(struct gateway_controller *c);

/* --- references.c --- */
/* Adds (sign 1) or removes (sign -1) the references of a route or Gateway. */
void references_update(struct gateway_controller *c, const struct object *o, int sign);
/* Queues the routes that name this Service, or the Gateways that name this Secret. */
void references_queue(struct gateway_controller *c, const struct object *target, uint64_t cause);

/* Rebuilds the table of ports and their protocols from all Gateways (ports.c). */
void ports_read(struct gateway_controller *c);
/* Updates the table of ports after a change of a Gateway. Returns true if the change may affect other Gateways. */
bool ports_follow(struct gateway_controller *c, const struct change *change);

/* --- own_address.c --- */
bool own_address_is_wanted(const struct gateway_controller *c, const struct object *gateway);
/* Creates, updates or deletes the Service and the EndpointSlice of a Gateway of any class. If the Service would be
 * invalid, the reason is appended to `invalid`, which is then passed to gateway_status. */
void own_address_reconcile(struct gateway_controller *c, const struct object *gateway,
                           struct work_item *item, struct buf *invalid);
/* Returns the addresses of the Gateway's Service, in the way of proxy_nodes_addresses. */
struct str *own_address_list(const struct gateway_controller *c, const struct object *gateway,
                             uint32_t *count);
bool own_address_has_port(const struct gateway_controller *c, const struct object *gateway,
                          uint16_t port);
/* Queues the Gateway to which the changed Service or EndpointSlice belongs, if there is one. */
void own_address_queue_owner(struct gateway_controller *c, const struct change *change);

/* --- lookup.c --- */
void gateway_lookup_init(struct gateway_controller *c);
/* Returns the Gateway with this name if it exists and its GatewayClass belongs to this controller, and NULL
 * otherwise. */
const struct object *gateway_served(const struct gateway_controller *c, istr ns, struct str name);
bool gateway_is_ours(const struct gateway_controller *c, const struct object *gateway);
bool gateway_class_is_ours(const struct object *class);

/* Builds a new list of conditions (conditions.c). A condition keeps its lastTransitionTime as long as its status does
 * not change. */
struct gateway_conditions {
    const struct object *object;
    struct mp old; /* The object's previous conditions. */
    int64_t now_s;
    struct record_list list;
};
/* Appends a condition. If `fault` has a reason, the condition is False with that reason. Otherwise it is True with the
 * reason `good`. */
void conditions_add(struct gateway_conditions *c, const char *type, const char *good,
                    const struct gateway_fault *fault);

/* These functions append the new status of an object to `out` as an encoded map (status_*.c). */
void gateway_class_status(const struct object *class, int64_t now_s, struct buf *out);
void gateway_status(struct gateway_controller *c, const struct object *gateway, struct str invalid,
                    int64_t now_s, struct buf *out);
void gateway_route_status(struct gateway_controller *c, const struct object *route, int64_t now_s,
                          struct buf *out);
