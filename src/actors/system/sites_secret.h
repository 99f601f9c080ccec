/* The Secret in which a cluster records its sites and which of them leads (history/site_view/site_view.h). A change to
 * it can hand the cluster over to another site, so only the masters themselves write it, and admission webhooks do not
 * see those writes. This code does no I/O. */
#ifndef LOGSHIP_ACTORS_SYSTEM_SITES_SECRET_H
#define LOGSHIP_ACTORS_SYSTEM_SITES_SECRET_H

#include "actors/objects/command/command.h"

#define SITES_NAMESPACE   "kube-system"
#define SITES_SECRET      "logship-sites"
#define SITES_SECRET_TYPE "logship.io/sites"

/* Returns a borrowed pointer to the Secret, or NULL if there is none. A user's Secret that merely has the same name
 * does not count. */
struct object *sites_secret_find(struct world *w);
/* Returns whether the object, which may be NULL, is a version of the Secret. */
bool sites_secret_is(const struct object *o);
/* Returns whether the command would create, change or delete the Secret. */
bool sites_secret_is_target(struct world *w, const struct command *c);

#endif
