/* The table of the objects that every cluster has from the start (bootstrap.c creates them). */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_BOOTSTRAP_OBJECTS_H
#define LOGSHIP_ACTORS_CONTROLLERS_BOOTSTRAP_OBJECTS_H

#include "actors/system/system.h"

struct bootstrap_info { /* from which bodies are made */
    const struct system_options *options;
    struct str node_address; /* of options->advertised_node; empty: it has not joined */
    uint32_t masters_gone;   /* those that do not answer: bit k for options->api_addresses[k] */
};
struct bootstrap_object {
    const struct kind *kind;
    const char *ns, *name; /* ns NULL: cluster-scoped */
    const char *restored;  /* the part of the body that is restored after a change; NULL: none */
    bool once;             /* created in a new cluster only: a user may delete it */
    /* The body: encoded, or made by a function that returns NULL if this master cannot know it. */
    struct str encoded;
    struct doc *(*make)(const struct bootstrap_info *f, unsigned number);
    unsigned number; /* for `make`, of objects that are made alike */
    unsigned place;  /* of a Service: its address in the range of Services; 0: any */
};
struct bootstrap_objects {
    unsigned count;
    struct bootstrap_object all[];
};

struct bootstrap_objects *bootstrap_objects_new(void); /* for mem_free */
const struct bootstrap_object *bootstrap_objects_find(const struct bootstrap_objects *objects,
                                                      const struct kind *kind, istr ns,
                                                      struct str name);
/* A new reference, or NULL if the body is not known here. */
struct doc *bootstrap_object_body(const struct bootstrap_object *o, const struct bootstrap_info *f);

/* bootstrap_masters.c: the Service `kubernetes`, its Endpoints, and its EndpointSlices by number;
 * NULL: there is no such slice, or the addresses are unknown. */
struct doc *masters_service(const struct bootstrap_info *f, unsigned number);
struct doc *masters_endpoints(const struct bootstrap_info *f, unsigned number);
struct doc *masters_slice(const struct bootstrap_info *f, unsigned number);

#endif
