/* The controllers and the scheduler keep indexes of all objects. Only the leader needs those, so they run only on the
 * leader, and followers spend neither CPU time nor memory on them. */
#include "master/core/core_internal.h"

#include "actors/scheduler/scheduler.h"
#include "base/activity.h"

void leader_actors_turn(struct core *core)
{
    ACTIVITY("job", "leadership");
    bool leads = system_leads(core->system), runs = core->has_leader_actors;
    if (leads && !runs) {
        controllers_start(core->controllers);
        if (!controllers_scheduler_is_disabled(core->controllers))
            core->scheduler = scheduler_start(core->system, core->options.scoring_strategy);
        core->has_leader_actors = true;
    } else if (runs && system_is_idle(core->system)) {
        /* Stop them only when idle, because results of their last commands may still arrive. */
        controllers_stop(core->controllers);
        scheduler_free(core->scheduler);
        core->scheduler = NULL;
        core->has_leader_actors = false;
    }
}
