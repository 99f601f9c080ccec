/* The state of a definition while it is compiled. definition.c reads the CRD as a whole,
 * definition_version.c each of its versions. Private to these two files. */
#ifndef LOGSHIP_KUBE_CRD_DEFINITION_INTERNAL_H
#define LOGSHIP_KUBE_CRD_DEFINITION_INTERNAL_H

#include "kube/crd/definition.h"

struct definition_builder {
    struct definition *d;
    struct mp spec, names; /* names: status.acceptedNames, or spec.names as long as that is empty */
    struct error *err;
};

/* It is about to be freed: nobody may get it any more. */
void definition_share_end(struct definition *d);

/* A copy that lives as long as the definition; `otherwise` if `v` is no text or empty. */
const char *build_text(struct definition_builder *b, struct mp v, const char *otherwise);
/* Fills in `v` from its entry in spec.versions. */
int build_version(struct definition_builder *b, struct definition_version *v, const char *name,
                  struct mp given);

#endif
