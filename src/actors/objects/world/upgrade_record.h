/* The Secret in which `logship upgrade` records an upgrade that is not confirmed yet. While it exists, the cluster
 * level (proto/log/features.h) does not rise above that of the old version, so the masters can be rolled back. Its
 * deletion confirms the upgrade.
 *
 * The command writes the Secret through the ordinary API, so this also works when the old masters do not know it. It
 * has only annotations. This code does no I/O. */
#pragma once

#include "actors/objects/world/own_secret.h"

#define UPGRADE_NAMESPACE   OWN_SECRET_NAMESPACE
#define UPGRADE_SECRET      "logship-upgrade"
#define UPGRADE_SECRET_TYPE "logship.io/upgrade"
/* The names of the version before the upgrade, and of the one that was last rolled out. */
#define UPGRADE_FROM       "logship.io/from"
#define UPGRADE_TO         "logship.io/to"
#define UPGRADE_LOG_FORMAT "logship.io/log-format"
/* This stands for the version before an upgrade that began without the command, so that nobody has noted its name. */
#define UPGRADE_FROM_UNKNOWN "an earlier version"

/* Returns a borrowed pointer to the Secret, or NULL if there is none. */
struct object *upgrade_record_find(struct world *w);
struct str upgrade_record_get(const struct object *record, const char *annotation);
