/* Inside the endpoints controller, which keeps the Endpoints and the EndpointSlices of Services.
 *
 * service_index.c knows for each service which pods it selects. A service whose pods changed is put
 * into the queue; the reconciler (endpoints.c) then writes its Endpoints and slices. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_ENDPOINTS_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_ENDPOINTS_INTERNAL_H

#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/selector_index.h"
#include "actors/controllers/endpoints/slices.h"
#include "proto/scalar/timefmt.h"

struct service { /* one that selects pods */
    struct endpoints_controller *controller;
    istr ns;
    struct selector_index_entry entry;
    struct object *object; /* the world's version */
    struct selector *selector;
    struct map pods;   /* uid -> struct object: matching pods with a node and an address */
    struct map slices; /* uid -> struct object: the EndpointSlices that it owns */
    /* When the pods began to change, by the log's clock, since the last write of Endpoints and the
     * last write of slices; 0: no change, or none that this leader saw. */
    int64_t since_ms[2];
};
enum { SINCE_ENDPOINTS, SINCE_SLICES };

#define ENDPOINTS_MANAGER_LABEL "endpoints.kubernetes.io/managed-by"
#define ENDPOINTS_MANAGER       "endpoint-controller"

enum { LEAVES_ENDPOINTS = 1, LEAVES_SLICES = 2 }; /* in reconciler.left */

struct endpoints_controller {
    struct reconciler reconciler;
    istr slices_user;    /* Kubernetes has two controllers for this */
    struct map services; /* uid -> struct service */
    struct selector_index index;
    struct pod_finder finder;
    struct map orphans; /* uid -> a reference to Endpoints whose Service was deleted */
    int64_t change_ms;  /* the log's time of the change that is being handled, else 0 */
};

/* service_index.c */
void services_pod_changed(struct endpoints_controller *c, const struct object *before,
                          struct object *after, uint64_t revision);
void services_service_changed(struct endpoints_controller *c, const struct object *before,
                              struct object *after, uint64_t revision);
void services_restore(struct endpoints_controller *c); /* rebuilds the index from the world */
void services_clear(struct endpoints_controller *c);
bool service_is_headless(const struct object *service);
/* A name for another host. It gets no endpoints, whatever it selects; those that users write stay. */
bool service_is_external(const struct object *service);
void service_enqueue(struct service *s, uint64_t revision);
/* When the pods began to change, as text, or empty if unknown. Resets the time. */
struct str service_changed_at(struct service *s, unsigned of, char out[TIME_TEXT]);

/* service_pods.c: the pods of a service as endpoints, sorted by address. */
struct endpoint {
    const struct object *pod;
    struct str ip, hostname; /* hostname: its name in the service's domain, or empty */
    bool ready, serving, terminating;
    size_t ports, ports_len; /* encoded, in the list's arena */
};
struct endpoint_list {
    struct endpoint *items;
    size_t count;
    struct buf arena;
};
/* The IP families of the service's endpoints, the first one that of its Endpoints. Returns how many:
 * 1 or 2. ANY_FAMILY: a service from before Services had families. */
enum { ANY_FAMILY, FAMILY_4 = 4, FAMILY_6 = 16 };
unsigned service_endpoint_families(const struct object *service, uint8_t out[2]);
/* Of the pods that have an address of this family. Pods that terminate are in slices only, so that
 * they can serve until there are others. */
struct endpoint_list endpoints_collect(const struct service *s, uint8_t family,
                                       bool with_terminating);
/* Keeps `max` endpoints, ready ones first; false: the list is not longer. */
bool endpoint_list_truncate(struct endpoint_list *l, size_t max);
void endpoint_list_free(struct endpoint_list *l);
struct str endpoint_ports(const struct endpoint_list *l, const struct endpoint *e);

/* endpoints_body.c: the body that the service's Endpoints must have; `old` (or NULL) keeps its
 * annotations. A new reference. */
struct doc *endpoints_body(const struct service *s, const struct object *old);

/* service_slices.c: only slices that are labelled as this controller's. */
void service_slices_changed(struct endpoints_controller *c, const struct change *change);
/* Adds the slices of this namespace (NULL: of all) to the index. */
void service_slices_index(struct endpoints_controller *c, istr ns);
void service_slices_write(struct service *s, struct work_item *item);

/* service_slices_body.c: the endpoints that the service's slices must contain. */
struct slice_content service_slice_content(const struct service *s);

#endif
