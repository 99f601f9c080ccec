/* Describes objects in the form in which clients read and write them. This module does no I/O. */
#pragma once

#include "proto/codec/mp.h"

struct api_type {
    /* The resource name qualified by its group, such as "pods" or "deployments.apps". */
    const char *key;
    const char *group;       /* The API group, such as "apps", or "" for the core group. */
    const char *api_version; /* The apiVersion, such as "v1" or "apps/v1". */
    const char *resource, *kind, *singular;
    const char *short_names; /* The short names, each surrounded by spaces, such as " po ". */
    bool namespaced, listed, created;
};

/* Returns the object's owner reference to its controller, or MP_END if it has none. */
struct mp object_controller(struct mp object);
