/* Describes objects in the form in which clients read and write them. This module does no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/object/owners.h"

struct api_type {
    /* The resource name qualified by its group, such as "pods" or "deployments.apps". */
    const char *key;
    const char *group;       /* The API group, such as "apps", or "" for the core group. */
    const char *api_version; /* The apiVersion, such as "v1" or "apps/v1". */
    const char *resource, *kind, *singular;
    const char *short_names; /* The short names, each surrounded by spaces, such as " po ". */
    bool namespaced, listed, created, watched;
};

struct kind;
/* Returns the type of a built-in kind in its preferred version. */
struct api_type api_type_of_kind(const struct kind *kind);

bool manifest_job_is_finished(struct mp job);
/* Returns whether the object is a pod or a Job that has run to its end. */
bool manifest_has_ended(const struct api_type *t, struct mp object);
/* Returns whether `secret` has the form of the names that a cluster generates for the tokens of this account. */
bool manifest_is_token_name(struct str secret, struct str account);

/* Sets the field at `path` in the document in `body`, or removes it if `value` is MP_END. */
void manifest_set(struct buf *body, const char *path, struct mp value);
void manifest_remove(struct buf *body, const char *path);
/* Appends the DeleteOptions that delete only the object with this UID, and only at this version if one is given. */
void manifest_put_delete_options(struct str uid, struct str version, struct buf *out);
