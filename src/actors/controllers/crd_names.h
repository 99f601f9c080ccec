/* Decides which of the names in its spec a CustomResourceDefinition gets. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_CRD_NAMES_H
#define LOGSHIP_ACTORS_CONTROLLERS_CRD_NAMES_H

#include "actors/controllers/common/actor_index.h"

/* Finds the CustomResourceDefinitions that request or hold a name in an API group. A zeroed index is empty. */
struct crd_names {
    struct actor_index wanted;   /* by spec.names */
    struct actor_index accepted; /* by status.acceptedNames */
};

/* Follows the change of a definition; either version may be NULL. Appends to `affected`, unless that is
 * NULL, the definitions that want a name which this one has taken or released. */
void crd_names_changed(struct crd_names *index, struct world *w, const struct object *before,
                       const struct object *after, struct actor_list *affected);
void crd_names_clear(struct crd_names *index);

/* The status with the accepted names and the conditions NamesAccepted and Established. A name is
 * not accepted if another definition of the group or a built-in kind has it. A new reference; the
 * content is the same if nothing changes. */
struct doc *crd_names_status(const struct crd_names *index, const struct object *crd,
                             int64_t now_s);

#endif
