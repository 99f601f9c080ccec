/* Commands about objects that exist, as controllers and the scheduler send them. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_COMMANDS_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_COMMANDS_H

#include "actors/system/system.h"

/* The owner of the fields that controllers write. Deployment tools are configured with this name. */
#define CONTROLLER_FIELD_MANAGER "kube-controller-manager"

/* A command about exactly this object: if another one has its name now, the command is refused. */
struct command *command_on(enum command_op op, const struct object *o, istr user, uint64_t cause);
/* Refused with 409 if the object has changed since this version. */
struct command *command_on_version(enum command_op op, const struct object *o, istr user,
                                   uint64_t cause);
/* For an update that adopts or releases this object. To blame is what came last: a change of the object
 * itself, such as of its labels, or of its owner's selector. */
struct command *command_claim(const struct object *o, istr user, uint64_t selector_revision);
/* Sets one condition of the object's status. */
struct command *command_condition(const struct object *o, istr user, uint64_t cause,
                                  const char *type, const char *status, const char *reason,
                                  const char *message);

#endif
