/* Which Ingresses have the same path of a host: proxies serve only the oldest one.
 * All Ingresses are in here, as their class may change without them. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_INGRESS_PATHS_H
#define LOGSHIP_ACTORS_CONTROLLERS_INGRESS_PATHS_H

#include "actors/objects/world/world.h"
#include "base/map.h"

struct ingress_paths {
    struct map by_key; /* "HOST/PATH" -> its Ingresses, in order */
};

/* So many Ingresses with the same path are asked, at most, whether they are served: thousands may be of other
 * controllers' classes. */
enum { INGRESS_PATHS_ASKED = 100 };

typedef bool ingress_visit(void *arg, const struct ident *other);
/* Adds the paths of an Ingress. Of several Ingresses with the same path, the first one is served. For each path,
 * `overtaken` is called with the Ingresses that now come after this one, until it returns true. */
void ingress_paths_add(struct ingress_paths *p, const struct object *ingress,
                       ingress_visit *overtaken, void *arg);
void ingress_paths_remove(struct ingress_paths *p, const struct object *ingress);
void ingress_paths_free(struct ingress_paths *p);

/* Appends "HOST/PATH (NAMESPACE/NAME)" for each path that an earlier Ingress has, for which `serves`
 * returns true. */
void ingress_paths_taken(const struct ingress_paths *p, const struct object *ingress,
                         ingress_visit *serves, void *arg, struct buf *out);

#endif
