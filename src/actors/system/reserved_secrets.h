/* The Secrets in which a cluster records its sites (history/site_view/site_view.h) and its settings
 * (master/settings/rules/stored_settings.h). A change to them can hand the cluster over to another site or turn
 * authorization off, so only the masters themselves write them, and admission webhooks do not see those writes. A
 * user's Secret that merely has the same name does not count. This code does no I/O. */
#pragma once

#include "actors/objects/command/command.h"

#define SITES_NAMESPACE   "kube-system"
#define SITES_SECRET      "logship-sites"
#define SITES_SECRET_TYPE "logship.io/sites"

#define SETTINGS_NAMESPACE   SITES_NAMESPACE
#define SETTINGS_SECRET      "logship-settings"
#define SETTINGS_SECRET_TYPE "logship.io/settings"

struct reserved_secret {
    const char *name, *type;
    /* The message for a client that tries to write the Secret. The record of an upgrade has none, because a command
     * writes it. */
    const char *refusal;
    const char *undo_hint; /* Why an undo leaves the Secret alone. */
};

/* These two functions return a borrowed pointer to the Secret, or NULL if there is none. */
struct object *sites_secret_find(struct world *w);
struct object *settings_secret_find(struct world *w);
/* Returns the reserved Secret of which the object is a version, or NULL. The object may be NULL. */
const struct reserved_secret *reserved_secret_of(const struct object *o);
/* Returns the reserved Secret that the command would create, change or delete, or NULL. */
const struct reserved_secret *reserved_secret_of_command(struct world *w, const struct command *c);
