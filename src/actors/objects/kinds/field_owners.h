/* Records in managedFields which fields controllers change in objects that clients created. Server-side apply then
 * preserves these fields, and reports a conflict instead of overwriting them.
 *
 * Only metadata and spec are tracked. managedFields is stored in the body, so tracking the status would write the whole
 * object to the log again for most status changes. Objects that controllers create have no managedFields, and none are
 * added here. This code does no I/O. */
#pragma once

#include "actors/objects/command/decision.h"

/* Updates managedFields in the bodies of the decision's events, if the command names a field manager. */
void field_owners_record(const struct actor *a, const struct command *c, int64_t now_s,
                         struct decision *d);
