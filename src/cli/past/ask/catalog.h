/* The types of objects that a cluster serves, from its discovery documents: how users call them, and
 * the paths of their objects. Definitions of custom types come and go, so the past has its own. */
#ifndef LOGSHIP_CLI_PAST_ASK_CATALOG_H
#define LOGSHIP_CLI_PAST_ASK_CATALOG_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct session;

struct api_type {
    const char *key;         /* "pods", "deployments.apps" */
    const char *group;       /* "" or "apps" */
    const char *api_version; /* "v1", "apps/v1" */
    const char *resource, *kind, *singular;
    const char *short_names; /* " po ", each between spaces */
    bool namespaced, listed, created;
};

struct catalog {
    struct arena *texts;
    struct api_type *types;
    size_t count, cap;
};

/* Adds the types of an APIResourceList, without subresources. Pure. */
void catalog_add(struct catalog *c, struct mp list);
/* By what users type: "po", "Pod", "pods", "deployments.apps", "deployments.v1.apps". NULL: unknown. */
const struct api_type *catalog_called(const struct catalog *c, const char *word);
/* By what manifests say. */
const struct api_type *catalog_kind(const struct catalog *c, struct str api_version,
                                    struct str kind);
void catalog_free(struct catalog *c);

/* Asks for the documents. prefix: "" for now, or "/logship/at/MOMENT". */
int catalog_load(struct catalog *c, struct session *s, const char *prefix, struct error *err);

/* A copy of a text in an object, such as "metadata.name"; "" if there is none. */
char *object_text(struct mp object, const char *path);

/* Appends the path of an object, or with name NULL of the list. ns may be NULL or "". */
void type_path(const struct api_type *t, const char *ns, const char *name, struct buf *out);

#endif
