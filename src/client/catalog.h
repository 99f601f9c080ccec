/* The resource types that a cluster serves, according to its discovery documents. The catalog resolves the type names
 * that users enter, and builds API paths. Each point in history has its own catalog, because CRDs are created and
 * deleted over time. */
#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/error.h"
#include "kube/manifest/manifest.h"

struct session;

struct catalog {
    struct arena *texts;
    struct api_type *types;
    size_t count, cap;
    /* If this is set, catalog_load appends a line with each group whose API is unavailable, and does not fail. */
    struct buf *unavailable;
};

/* Adds the types in an APIResourceList, except for subresources. It does no I/O. */
void catalog_add(struct catalog *c, struct mp list);
/* Does the same for one version of a group, which may also come from an APIGroupDiscoveryList. */
void catalog_add_version(struct catalog *c, struct str group_version, struct mp list);
/* Finds a type by a name that a user enters, such as "po", "Pod", "pods", "deployments.apps" or "deployments.v1.apps".
 * Returns NULL if the name is unknown. */
const struct api_type *catalog_find_by_name(const struct catalog *c, const char *word);
/* Finds a type by a manifest's apiVersion and kind. Returns NULL if there is none. */
const struct api_type *catalog_find_by_kind(const struct catalog *c, struct str api_version,
                                            struct str kind);
/* Returns whether `t` is the first version of its resource. The other versions serve the same objects. */
bool catalog_is_first_version(const struct catalog *c, const struct api_type *t);
void catalog_free(struct catalog *c);

/* Fetches the discovery documents and adds their types. `prefix` is "" for the current state, or "/logship/at/MOMENT"
 * for an earlier one. */
MUST_CHECK int catalog_load(struct catalog *c, struct session *s, const char *prefix,
                            struct error *err);

/* Returns a copy of the string at `path`, such as "metadata.name", or of "" if there is none. The caller frees it with
 * mem_free. */
char *object_text(struct mp object, const char *path);

/* Appends the API path of an object, or of the collection if `name` is NULL. `ns` may be NULL or "". */
void type_path(const struct api_type *t, const char *ns, const char *name, struct buf *out);
