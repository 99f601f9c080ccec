/* Decides commands for ReplicationControllers. They behave like ReplicaSets, except that deleting one orphans its pods
 * by default. */
#include "actors/objects/kinds/kinds_internal.h"

void rc_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
               struct decision *out)
{
    if (c->op == COMMAND_DELETE && c->propagation == PROPAGATION_DEFAULT)
        object_decide_orphaning(a, c, now_ms, out);
    else
        replicas_decide(w, a, c, now_ms, out);
}
