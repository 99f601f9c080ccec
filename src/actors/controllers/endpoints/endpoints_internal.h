/* Declarations that the files of the endpoints controller share. The controller maintains the Endpoints and
 * EndpointSlices of Services.
 *
 * service_index.c tracks which pods each Service selects, and queues a Service when its pods change. The reconciler in
 * endpoints.c then writes the Service's Endpoints and EndpointSlices. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_ENDPOINTS_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_ENDPOINTS_INTERNAL_H

#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/selector_index.h"
#include "actors/controllers/endpoints/slices.h"
#include "proto/scalar/timefmt.h"

struct service { /* The index entry of a Service that has a selector. */
    struct endpoints_controller *controller;
    istr ns;
    struct selector_index_entry entry;
    struct object *object; /* The current version of the Service, borrowed from the world. */
    struct selector *selector;
    /* Maps a UID to its struct object, for each matching pod that has a node and an IP address and has not finished. */
    struct map pods;
    /* Maps a UID to its struct object, for each EndpointSlice that the Service owns. */
    struct map slices;
    /* The log time of the first change since the Endpoints were last written (SINCE_ENDPOINTS) and since the slices
     * were last written (SINCE_SLICES). An entry is 0 if this leader has seen no such change. */
    int64_t since_ms[2];
};
enum { SINCE_ENDPOINTS, SINCE_SLICES };

#define ENDPOINTS_MANAGER_LABEL "endpoints.kubernetes.io/managed-by"
#define ENDPOINTS_MANAGER       "endpoint-controller"

/* The bits of reconciler.left, which are set if `--controllers` disables writing Endpoints or EndpointSlices. */
enum { LEAVES_ENDPOINTS = 1, LEAVES_SLICES = 2 };

struct endpoints_controller {
    struct reconciler reconciler;
    /* EndpointSlices are written as a separate user, because Kubernetes has a separate controller for them. */
    istr slices_user;
    struct map services; /* Maps a UID to its struct service. */
    struct selector_index index;
    struct pod_finder finder;
    /* Maps a UID to a counted reference, for each Endpoints object whose Service was deleted. */
    struct map orphans;
    /* The log time of the change that is being handled, or 0 outside of a change. */
    int64_t change_ms;
};

/* --- service_index.c --- */
void services_pod_changed(struct endpoints_controller *c, const struct object *before,
                          struct object *after, uint64_t revision);
void services_service_changed(struct endpoints_controller *c, const struct object *before,
                              struct object *after, uint64_t revision);
void services_restore(struct endpoints_controller *c); /* Rebuilds the index from the world. */
void services_clear(struct endpoints_controller *c);
bool service_is_headless(const struct object *service);
/* Returns whether the Service has type ExternalName. Such a Service gets no endpoints even if it has a selector, but
 * endpoints that users write for it are kept. */
bool service_is_external(const struct object *service);
void service_enqueue(struct service *s, uint64_t revision);
/* Formats s->since_ms[of], the time of the first unpublished change, into `out` and resets it. Returns the text, which
 * is empty if the time is unknown. */
struct str service_changed_at(struct service *s, unsigned of, char out[TIME_TEXT]);

/* One pod of a Service, seen as an endpoint. service_pods.c builds lists of these, sorted by address. */
struct endpoint {
    const struct object *pod;
    /* `hostname` is the pod's name within the Service's DNS domain, or empty if it has none. */
    struct str ip, hostname;
    bool ready, serving, terminating;
    /* The offset and length of the encoded ports in the list's arena. */
    size_t ports, ports_len;
};
struct endpoint_list {
    struct endpoint *items;
    size_t count;
    struct buf arena;
};
/* The IP families, each identified by the size of its addresses in bytes. ANY_FAMILY stands for a Service that an older
 * version stored without spec.ipFamilies. */
enum { ANY_FAMILY, FAMILY_4 = 4, FAMILY_6 = 16 };
/* Stores the IP families of the Service in `out` and returns their number, which is 1 or 2. The Endpoints object uses
 * the first family. */
unsigned service_endpoint_families(const struct object *service, uint8_t out[2]);
/* Returns the endpoints for the pods that have an address of this family. Terminating pods are included only if the
 * Service sets publishNotReadyAddresses or `with_terminating` is true. The latter is for EndpointSlices, which list
 * such pods so that they can keep serving until other pods are available. */
struct endpoint_list endpoints_collect(const struct service *s, uint8_t family,
                                       bool with_terminating);
/* Truncates the list to `max` endpoints, preferring ready ones. Returns false if the list was already short enough. */
bool endpoint_list_truncate(struct endpoint_list *l, size_t max);
void endpoint_list_free(struct endpoint_list *l);
struct str endpoint_ports(const struct endpoint_list *l, const struct endpoint *e);

/* Returns the body that the Service's Endpoints must have (endpoints_body.c). It keeps the annotations of `old`, which
 * may be NULL. The caller releases the result with doc_unref. */
struct doc *endpoints_body(const struct service *s, const struct object *old);

/* Updates the index after a change of an EndpointSlice, and queues the Service that owns or owned it
 * (service_slices.c). Slices that are not labeled as managed by this controller are ignored. */
void service_slices_changed(struct endpoints_controller *c, const struct change *change);
/* Adds the EndpointSlices of the namespace to the index, or those of all namespaces if `ns` is NULL. */
void service_slices_index(struct endpoints_controller *c, istr ns);
void service_slices_write(struct service *s, struct work_item *item);

/* Returns the endpoints that the Service's EndpointSlices must contain (service_slices_body.c). */
struct slice_content service_slice_content(const struct service *s);

#endif
