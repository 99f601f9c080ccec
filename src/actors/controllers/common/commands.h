/* Builds the commands that controllers and the scheduler send to existing objects. */
#pragma once

#include "actors/system/system.h"

/* The field manager of all fields that controllers write. Deployment tools refer to this name in their
 * configuration. */
#define CONTROLLER_FIELD_MANAGER "kube-controller-manager"

/* Returns a command with a precondition on the object's UID. The command is rejected if the object has been replaced by
 * another one with the same name. */
struct command *command_on(enum command_op op, const struct object *o, istr user, uint64_t cause);
/* Works like command_on, but the command is also rejected with 409 if the object has changed since the version `o`. */
struct command *command_on_version(enum command_op op, const struct object *o, istr user,
                                   uint64_t cause);
/* Returns an update command for adopting or releasing the object, to which the caller adds the body. It is rejected if
 * the object has changed since the version `o`. The recorded cause is the later of two changes: the last change of the
 * object (of its labels, for example), and the change of the owner's selector at `selector_revision`. */
struct command *command_claim(const struct object *o, istr user, uint64_t selector_revision);
/* Returns a command that sets one condition in the object's status. */
struct command *command_condition(const struct object *o, istr user, uint64_t cause,
                                  const char *type, const char *status, const char *reason,
                                  const char *message);
