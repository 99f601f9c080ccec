/* Finds the objects that an object refers to by name. Nodes, the diagnosis, undo, comparisons and imports all use these
 * rules. A resource is named with its group, as in "deployments.apps". This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

enum reference_use {
    REFERENCE_PLAIN,
    REFERENCE_ENV,      /* One variable gets one key. */
    REFERENCE_ENV_FROM, /* Every key becomes a variable. */
    REFERENCE_FILES,    /* The keys become the files of a volume. */
    REFERENCE_BACKEND,  /* The object sends traffic to this Service. */
};

/* All values point into the object. The same object may be reported more than once. */
struct named_reference {
    const char *resource;
    struct str name;
    enum reference_use use;
    struct mp source; /* The map that has the name, and possibly `key` or `items`. */
    struct mp entry;  /* The innermost list element around it, such as an environment variable. */
};
typedef void reference_fn(void *ctx, const struct named_reference *r);

/* Reports the objects in the same namespace and the cluster-scoped ones, including those of a pod template. */
void references_each(const char *resource, struct mp object, reference_fn *fn, void *ctx);
/* These functions report the ConfigMaps and Secrets of a part of a pod. */
void references_in_container(struct mp container, reference_fn *fn, void *ctx);
void references_in_volume(struct mp volume, reference_fn *fn, void *ctx);
/* Reports the ConfigMaps and Secrets that a node needs for a pod with this spec. */
typedef void references_config_fn(void *ctx, const struct kind *kind, struct str name);
void references_each_config(struct mp spec, references_config_fn *fn, void *ctx);

/* Returns whether objects of the resource `from` have a field that names one of `to`. */
bool references_can_name(const char *from, const char *to);
/* Returns whether the objects of this resource are pods or describe pods. */
bool references_is_workload(const char *resource);
/* Returns a workload's pod template, a pod itself, or MP_END. */
struct mp references_pod_template(const char *resource, struct mp object);
