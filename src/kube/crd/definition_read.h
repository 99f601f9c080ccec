/* Compiles a CRD that a client has read from an API server, so that commands can validate its objects themselves. */
#pragma once

#include "kube/crd/definition.h"

/* Returns a new reference to the definition of the whole document `crd`, or NULL if that is not a valid CRD. */
struct definition *definition_read(struct mp crd);
