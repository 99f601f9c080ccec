/* Compiles a CRD that a client has read from an API server, so that commands can validate its objects themselves. */
#ifndef LOGSHIP_KUBE_CRD_DEFINITION_READ_H
#define LOGSHIP_KUBE_CRD_DEFINITION_READ_H

#include "kube/crd/definition.h"

/* Returns a new reference to the definition of the whole document `crd`, or NULL if that is not a valid CRD. */
struct definition *definition_read(struct mp crd);

#endif
