/* The TaintNodesByCondition admission plugin. A new Node that does not report Ready gets the not-ready taint, so that
 * no pod is scheduled on it. This plugin is not in the plugin table because it needs the Node's status. */
#pragma once

#include "proto/object/object.h"

/* Returns a new reference to the Node's body, with the taint added if it is needed. `status` may be NULL. */
struct doc *node_taint_new(struct doc *body, const struct doc *status);
