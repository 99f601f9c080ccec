/* Interprets the `--controllers` flag, which has the same syntax as in kube-controller-manager. The flag selects which
 * controllers run and which are left to an external implementation. */
#pragma once

#include "actors/controllers/common/controller.h"

/* Returns whether `word` is `name` or one of the Kubernetes aliases for the same controller. */
bool selection_names(struct str word, const char *name);
/* Returns whether the selection disables the controller with "-NAME". */
bool selection_disables(const char *selection, const char *name);
/* Returns whether the selection has "NAME" itself, and not "-NAME". */
bool selection_lists(const char *selection, const char *name);
/* Returns whether the selection has "NAME" or "*", and not "-NAME". This stricter rule holds for all controllers of
 * LEADER_ACTORS_API_SERVER, because a test that writes a status itself must get only the controllers that it names. */
bool selection_adds(const char *selection, const char *name);
/* With LEADER_ACTORS_API_SERVER, this name adds the controllers that running nodes need. */
#define SELECTION_NODES "nodes"
/* This name adds only the node lifecycle controller, for a test that writes the status of its own Nodes. */
#define SELECTION_NODE_LIFECYCLE "nodelifecycle"

bool controller_has_name(const struct controller *c, struct str word);
bool controller_is_selected(const struct controller *c, const char *selection);
/* Returns the duties that the selection disables, as a mask in which bit k stands for duties[k]. */
unsigned controller_duties_disabled(const struct controller *c, const char *selection);
