#include "actors/controllers/common/deletion_pass.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"

enum {
    /* An interrupted pass waits for its commands, so it handles at least this many objects at once. */
    STEP_OBJECTS = 256,
    OBJECTS_PER_PAUSE_MS = 25,
    BACKLOG_PAUSE_MS = 20,
};

bool deletion_pass_continue(struct deletion_pass *pass, struct work_item *item,
                            const struct kind *kind, istr ns)
{
    struct system *s = item->queue->system;
    for (struct actor *a = world_resume(system_world(s), kind, ns, &pass->cursor); a;) {
        if (!controller_budget(s)) {
            work_item_poll_at(item, item->queue->now_ms + BACKLOG_PAUSE_MS);
            return false;
        }
        const struct object *o = a->object;
        world_cursor_set(&pass->cursor, a);
        /* Advance first, because a rejected command may free the actor. */
        a = world_next(a, ns);
        if ((!pass->visit || pass->visit(pass, o)) && !o->deleted_s) {
            struct command *command = command_on(COMMAND_DELETE, o, item->queue->user, item->cause);
            command->propagation = PROPAGATION_BACKGROUND;
            work_item_send(item, command);
        }
        if (++pass->visited % STEP_OBJECTS == 0 && work_item_yields(item)) return false;
    }
    pass->cursor.name_len = 0;
    return true;
}

uint64_t deletion_pass_pause_ms(const struct deletion_pass *pass)
{
    return pass->visited / OBJECTS_PER_PAUSE_MS;
}
