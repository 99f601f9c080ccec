/* Handles Binding objects, with which a scheduler assigns a pod to a node. These functions do no I/O. */
#pragma once

#include "proto/object/object.h"
#include "proto/schema/causes.h"

/* Validates a Binding for the pod with this name, and adds the first problem that it finds to `errors`. */
void binding_validate(struct mp binding, struct str pod, struct causes *errors);
/* Returns a merge patch that adds the binding's annotations and labels to the pod, or NULL if it has none. */
struct doc *binding_patch(struct mp binding);
