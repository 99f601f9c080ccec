/* Bindings, with which a scheduler places a pod on a node. Pure. */
#ifndef LOGSHIP_PROTO_OBJECT_BINDING_H
#define LOGSHIP_PROTO_OBJECT_BINDING_H

#include "proto/object/object.h"
#include "proto/schema/causes.h"

/* Adds the first mistake of the binding for the pod of this name. */
void binding_validate(struct mp binding, struct str pod, struct causes *errors);
/* Returns a merge patch that adds the binding's annotations and labels to the pod, or NULL if it has none. */
struct doc *binding_patch(struct mp binding);

#endif
