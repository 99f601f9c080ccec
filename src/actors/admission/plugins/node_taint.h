/* TaintNodesByCondition: a new node that does not report Ready gets the not-ready taint, so that no pod is placed on
 * it. It is not in the table of plugins, because it needs the status. */
#ifndef LOGSHIP_ACTORS_ADMISSION_PLUGINS_NODE_TAINT_H
#define LOGSHIP_ACTORS_ADMISSION_PLUGINS_NODE_TAINT_H

#include "proto/object/object.h"

/* Returns a new reference. `status` may be NULL. */
struct doc *node_taint_new(struct doc *body, const struct doc *status);

#endif
