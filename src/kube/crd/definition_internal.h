/* Private declarations for compiling a CRD into a definition. definition.c reads the CRD as a whole,
 * definition_version.c reads each of its versions, and definition_share.c shares the result. */
#pragma once

#include "kube/crd/definition.h"

struct definition_builder {
    struct definition *d;
    /* `spec` is the CRD's spec. `names` is status.acceptedNames, or spec.names while that is still empty. */
    struct mp spec, names;
    bool is_recorded; /* Another cluster has accepted the CRD, so no schema is an error. */
    struct error *err;
};

/* Removes a shared definition that is about to be freed from the table of definitions in use, so that definition_share
 * cannot return it. */
void definition_unshare(struct definition *d);

/* Returns a copy of the string `v` that lives as long as the definition, or `otherwise` if `v` is empty or not a
 * string. */
const char *build_text(struct definition_builder *b, struct mp v, const char *otherwise);
/* Fills in `v` from `given`, its entry in spec.versions. */
int build_version(struct definition_builder *b, struct definition_version *v, const char *name,
                  struct mp given);
