/* Parses the names, labels and annotations that deployment tools write. These functions do no I/O, and their results
 * point into their arguments. */
#pragma once

#include "proto/codec/mp.h"

/* The names of Helm's records start with this, followed by the version of its storage format. */
#define HELM_RECORD_PREFIX "sh.helm.release."

struct release_owner {
    struct str ns, name; /* The name is empty if the object has no such owner. */
};

struct str release_label(struct mp body, const char *key);
struct str release_annotation(struct mp body, const char *key);
/* Returns the label that Helm charts and, by default, Argo CD 2 set to the name of the release. */
struct str release_instance(struct mp body);
/* Returns the comma-separated events at which Helm runs the object as a hook. */
struct str release_helm_hook(struct mp body);
bool release_is_hook(struct mp body);
/* Returns whether such a list, which Helm reads without regard to case and spaces, has one of the "|"-separated
 * items. */
bool release_list_has(struct str list, const char *items);
/* Returns whether a path such as "shop/charts/db/crds/a.yaml" is in the directory `crds` of a chart or subchart. */
bool release_is_in_crds(struct str path);
/* Returns Helm's entry in the object's managedFields, or MP_END. */
struct mp release_helm_fields(struct mp body);

/* Parses the name of the Secret or ConfigMap in which Helm stores a revision, such as "sh.helm.release.v1.shop.v2". */
MUST_CHECK bool release_parse_helm_record(struct str record, struct str *name, uint64_t *version);
/* Returns the release in such a name, or an empty string for any other name. */
struct str release_of_helm_record(struct str record);
struct release_owner release_helm_owner(struct mp body);
/* Returns the Application that tracks the object. Its namespace is empty if it is that of Argo CD itself. */
struct release_owner release_argo_owner(struct mp body);
/* Returns false if release_argo_owner rests only on release_instance, which other tools set too. */
bool release_has_argo_mark(struct mp body);
bool release_is_ignored_by_flux(struct mp body);
struct release_owner release_kustomization_owner(struct mp body);
struct release_owner release_helm_release_owner(struct mp body);

/* Returns the hash in a Git revision such as "main@sha1:HASH", "main/HASH" or "HASH", or an empty string. */
struct str release_parse_commit(struct str revision);
/* Appends a repository's URL without its user, password and query. It appends nothing if it cannot tell them from the
 * rest. */
void release_put_repository(struct str url, struct buf *out);
