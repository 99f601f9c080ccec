#include "actors/controllers/common/commands.h"

#include "base/mem.h"

struct command *command_on(enum command_op op, const struct object *o, istr user, uint64_t cause)
{
    struct command *c = command_new(op, o->id->kind, o->id->ns, object_name(o), user);
    c->cause = cause;
    c->has_uid = true;
    c->uid = o->id->uid;
    c->field_manager = CONTROLLER_FIELD_MANAGER;
    return c;
}

struct command *command_on_version(enum command_op op, const struct object *o, istr user,
                                   uint64_t cause)
{
    struct command *c = command_on(op, o, user, cause);
    c->revision = o->revision;
    return c;
}

struct command *command_claim(const struct object *o, istr user, uint64_t selector_revision)
{
    uint64_t cause = o->revision > selector_revision ? o->revision : selector_revision;
    return command_on_version(COMMAND_UPDATE, o, user, cause);
}

struct command *command_condition(const struct object *o, istr user, uint64_t cause,
                                  const char *type, const char *status, const char *reason,
                                  const char *message)
{
    struct command *c = command_on(COMMAND_CONDITION, o, user, cause);
    c->condition.type = mem_strdup(type);
    c->condition.status = mem_strdup(status);
    c->condition.reason = mem_strdup(reason);
    c->condition.message = mem_strdup(message);
    return c;
}
