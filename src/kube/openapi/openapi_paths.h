/* Paths of kinds and their parameters. Internal to src/kube/openapi. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_PATHS_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_PATHS_H

#include "kube/openapi/openapi.h"
#include "kube/openapi/openapi_spec.h"

/* Puts every path of this version of a kind, with its operations. */
void openapi_put_paths(struct spec *s, const struct openapi_kind *k);

/* Sets of query parameters; see openapi_parameters.c. */
enum {
    QUERY_LIST = 1 << 0,
    QUERY_WRITE = 1 << 1,
    QUERY_FORCE = 1 << 2,
    QUERY_DELETE = 1 << 3,
    QUERY_DRY_RUN = 1 << 4,
    QUERY_LOG = 1 << 5,
    PATH_NAMESPACE = 1 << 6,
    PATH_NAME = 1 << 7,
    QUERY_ANY = 1 << 8, /* parameters of every operation */
};
/* Puts the parameters of these sets as elements of the open list, by reference where possible. */
void openapi_put_parameters(struct spec *s, unsigned sets);
/* Puts the definitions that the references lead to, as pairs of the open map. */
void openapi_put_shared_parameters(struct spec *s);

#endif
