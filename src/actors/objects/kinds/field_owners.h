/* Records in managedFields what controllers change in the objects of clients, so that server-side
 * apply keeps these fields, and reports a conflict instead of overwriting them.
 *
 * Only metadata and spec are recorded. The owners are stored in the body, so recording a status
 * would write the whole object to the log again for most changes of it. Objects that controllers
 * create have no managedFields, and get none here. Pure. */
#ifndef LOGSHIP_ACTORS_OBJECTS_KINDS_FIELD_OWNERS_H
#define LOGSHIP_ACTORS_OBJECTS_KINDS_FIELD_OWNERS_H

#include "actors/objects/command/decision.h"

/* Updates the owners in the bodies of the decision, if the command names a field manager. */
void field_owners_record(const struct actor *a, const struct command *c, int64_t now_s,
                         struct decision *d);

#endif
