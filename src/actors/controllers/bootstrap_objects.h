/* The table of objects that every cluster has from the start. The controller in bootstrap.c creates them. */
#pragma once

#include "actors/system/system.h"

/* The inputs from which the bodies of the bootstrap objects are built. */
struct bootstrap_info {
    const struct system_options *options;
    /* The address of options->advertised_node, or empty if that node has not joined. */
    struct str node_address;
    /* The unreachable masters. Bit k stands for options->api_addresses[k]. */
    uint32_t masters_gone;
};
struct bootstrap_object {
    const struct kind *kind;
    const char *ns, *name; /* `ns` is NULL for a cluster-scoped object. */
    /* The path of the part of the body that is restored after a change, or NULL if changes are kept. */
    const char *restored;
    /* The object is created only in a new cluster, so a user may delete it permanently. */
    bool once;
    /* The body is either given in `encoded` or built by `make`. `make` returns NULL if this master lacks the
     * information to build it. */
    struct str encoded;
    struct doc *(*make)(const struct bootstrap_info *f, unsigned number);
    /* The argument for `make`, which distinguishes objects that the same function builds. */
    unsigned number;
    /* For a Service, the offset of its cluster IP in the Service range, or 0 for any address. */
    unsigned place;
};
struct bootstrap_objects {
    unsigned count;
    struct bootstrap_object all[];
};

/* The caller frees the result with mem_free. */
struct bootstrap_objects *bootstrap_objects_new(void);
const struct bootstrap_object *bootstrap_objects_find(const struct bootstrap_objects *objects,
                                                      const struct kind *kind, istr ns,
                                                      struct str name);
/* Returns a new reference to the object's body, or NULL if this master lacks the information to build it. */
struct doc *bootstrap_object_body(const struct bootstrap_object *o, const struct bootstrap_info *f);

/* These functions (bootstrap_masters.c) build the bodies of the `kubernetes` Service, its Endpoints and its
 * EndpointSlice with the given number. They return NULL if the masters' addresses are unknown or if there is no such
 * slice. */
struct doc *masters_service(const struct bootstrap_info *f, unsigned number);
struct doc *masters_endpoints(const struct bootstrap_info *f, unsigned number);
struct doc *masters_slice(const struct bootstrap_info *f, unsigned number);
