/* An index that finds Ingresses with the same host and path, of which the proxies serve only the oldest. It contains
 * the Ingresses of all classes, because an IngressClass can change without any change to its Ingresses. */
#pragma once

#include "actors/objects/world/world.h"
#include "base/map.h"

struct ingress_paths {
    /* Maps "HOST/PATH" to the Ingresses that have this path, oldest first. */
    struct map by_key;
};

/* The maximum number of Ingresses with the same path that are checked for being served. The limit is needed because
 * thousands may belong to other controllers' classes. */
enum { INGRESS_PATHS_CHECKED_MAX = 100 };

typedef bool ingress_visit(void *arg, const struct ident *other);
/* Adds the paths of an Ingress. Of several Ingresses with the same path, the oldest is served. For each path,
 * `overtaken` is called with the newer Ingresses that have it, oldest first, until it returns true or
 * INGRESS_PATHS_CHECKED_MAX is reached. `overtaken` may be NULL. */
void ingress_paths_add(struct ingress_paths *p, const struct object *ingress,
                       ingress_visit *overtaken, void *arg);
void ingress_paths_remove(struct ingress_paths *p, const struct object *ingress);
void ingress_paths_free(struct ingress_paths *p);

/* Appends "HOST/PATH (NAMESPACE/NAME)" for each path of this Ingress that an older Ingress also has. Only older
 * Ingresses for which `serves` returns true are considered. */
void ingress_paths_taken(const struct ingress_paths *p, const struct object *ingress,
                         ingress_visit *serves, void *arg, struct buf *out);
