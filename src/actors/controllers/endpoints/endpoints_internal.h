/* Declarations that the files of the endpoints controller share. The controller maintains the Endpoints and
 * EndpointSlices of Services.
 *
 * service_index.c tracks which pods each Service selects, and notes those that change. service_write.c then makes a
 * pass over the Service: it turns the changed pods into endpoints (service_pods.c), and writes the objects that these
 * affect (address_list.h, slices.h). A pass can take many turns. Pods that change meanwhile wait for the next one. */
#pragma once

#include "actors/controllers/common/list_index.h"
#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/selector_index.h"
#include "actors/controllers/endpoints/address_list.h"
#include "actors/controllers/endpoints/zone_hints.h"

enum { SERVICE_ENDPOINTS_PER_SLICE = 100 };

/* A pod that a Service selects, or selected until a change that has not been read yet. */
struct service_pod {
    struct service *service;
    struct ident *id; /* A reference to the pod's identity. */
    struct list link, changed_link, node_link;
    struct slice_endpoint *endpoints[2]; /* The endpoint in each family of the Service, or NULL. */
    struct address *address;             /* The address for the Endpoints object, or NULL. */
    struct zone_hint hint;
};

struct service_pass {
    enum { PASS_NONE, PASS_READS, PASS_WRITES } stage;
    size_t pods_left;         /* The number of changed pods that the pass has yet to read. */
    int64_t since_ms;         /* The log time of the first change that the pass publishes, or 0. */
    uint64_t paused_until_ms; /* The end of the pause that follows the commands sent so far. */
    bool has_balanced_hints;
};

/* The index entry of a Service. It exists while the Service has a selector, pods or slices. */
struct service {
    struct endpoints_controller *controller;
    struct service_key {
        istr ns;
        struct uid uid;
    } key;
    /* The current version of the Service, borrowed from the world. It is NULL if the Service is gone or has no
     * selector, and the entry is then in the controller's `retired` list until it has no pods. */
    struct object *object;
    struct list retired_link;
    /* The entry is in the controller's `auto_services` if the topology mode Auto applies. */
    struct list auto_link;
    struct zone_hints hints;
    bool gives_zone_hints;
    const char *no_hints_reason; /* The reason that the last Event gave, or NULL. */
    struct selector *selector;
    struct selector_index_entry entry;
    struct pod_search *search; /* The unfinished search for the pods of a new selector, or NULL. */

    struct map pod_by_uid;
    struct list pods, changed_pods;
    size_t changed_count;
    /* While all pods are being read again, this is the last link of `pods` that is done. Otherwise it is NULL. */
    struct list *reread;

    struct slice_set slices;
    struct slice_endpoint *placeholders[2];
    struct address_list addresses;
    /* The revision of the Endpoints that were last found to be right, and the body that was sent since then. */
    uint64_t endpoints_revision;
    struct doc *endpoints_sent;

    struct service_pass pass;
    uint64_t held_until_ms; /* The state of pace_holds for the first pass. */
    /* Whether anything has changed since the last pass began, and the log time of the first such change or 0. */
    bool has_changed;
    int64_t since_ms;
};

#define ENDPOINTS_MANAGER_LABEL "endpoints.kubernetes.io/managed-by"
#define ENDPOINTS_MANAGER       "endpoint-controller"
#define SERVICE_SLICES_MANAGER  "endpointslice-controller.k8s.io"

/* The bits of reconciler.left, which are set if `--controllers` disables writing Endpoints or EndpointSlices. */
enum { LEAVES_ENDPOINTS = 1, LEAVES_SLICES = 2 };

struct endpoints_controller {
    struct reconciler reconciler;
    /* EndpointSlices are written as a separate user, because Kubernetes has a separate controller for them. */
    istr slices_user;
    struct map services; /* Maps a struct service_key to its struct service. */
    struct list retired, auto_services;
    struct zone_cpus zone_cpus;
    struct recorder *recorder;
    struct selector_index index;
    struct list_index pods_by_node; /* Every struct service_pod, by the name of its node. */
    struct pod_finder finder;
    struct orphaned_endpoints *orphans;
    /* The log time of the change that is being handled, or 0 outside of a change. */
    int64_t change_ms;
};

static inline bool service_has_auto_topology(const struct service *s)
{
    return !list_empty(&s->auto_link);
}

/* --- service_index.c --- */
void services_pod_changed(struct endpoints_controller *c, const struct change *change);
void services_node_changed(struct endpoints_controller *c, const struct change *change);
void services_legacy_changed(struct endpoints_controller *c, const struct change *change);
void services_slice_changed(struct endpoints_controller *c, const struct change *change);
void services_service_changed(struct endpoints_controller *c, const struct change *change);
/* Frees the pods of retired Services until the turn is over. */
void services_free_retired(struct endpoints_controller *c);
void services_clear(struct endpoints_controller *c);
/* Returns the entry of a Service, or NULL if the Service has no selector. */
struct service *service_find(struct endpoints_controller *c, const struct object *service);
/* These functions continue the search for pods, and bring the endpoints of the pass's pods up to date. They return
 * false if the item has yielded. */
bool service_find_pods(struct service *s, struct work_item *item);
MUST_CHECK bool service_read_pods(struct service *s, struct work_item *item);
/* Frees all endpoints. The next pass computes them again. */
void service_drop_endpoints(struct service *s);

/* --- service_pods.c --- */
bool service_is_headless(const struct object *service);
/* Returns whether the Service has type ExternalName. Such a Service gets no endpoints even if it has a selector, but
 * endpoints that users write for it are kept. */
bool service_is_external(const struct object *service);

/* Holds what the endpoints of a Service have in common. It must not be kept beyond the current turn. */
struct endpoint_reader {
    struct service *service;
    uint8_t families[2]; /* The Endpoints object uses the first family. */
    unsigned family_count;
    bool accepts_any_family, publishes_unready;
    struct str distribution;
    const struct doc *body; /* The pod body to which `hostname` and `ports` belong. */
    struct str hostname;
    struct buf ports, encoded;
};
struct endpoint_reader endpoint_reader_of(struct service *s);
void endpoint_reader_free(struct endpoint_reader *r);
/* Sets the endpoints and the address of `p` from the pod's current version. */
void endpoint_reader_read(struct endpoint_reader *r, struct service_pod *p,
                          const struct object *pod);
/* Keeps an empty slice for each family that has no endpoints. It is called after the last pod. */
void endpoint_reader_finish(struct endpoint_reader *r);

/* --- service_write.c --- */
/* Begins or continues a pass. */
void service_write(struct service *s, struct work_item *item);
/* Returns whether only the controller has written these Endpoints. */
bool endpoints_are_of_controller(const struct object *endpoints);
