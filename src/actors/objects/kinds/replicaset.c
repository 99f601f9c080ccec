/* Decides commands for ReplicaSets. The controller's status updates are recorded with a dedicated event type,
 * EVENT_REPLICAS_OBSERVED. */
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/object_fields.h"

static struct doc *initial_status(const struct command *c, const struct doc *body)
{
    (void)c;
    (void)body;
    return RECORD_DOC(FIELD_INT("replicas", 0));
}

void replicas_decide(struct world *w, const struct actor *a, const struct command *c,
                     int64_t now_ms, struct decision *out)
{
    if (c->op == COMMAND_CREATE) {
        object_decide_create(w, a, c, c->body ? doc_ref(c->body) : doc_empty(), initial_status,
                             out);
    } else if (c->op == COMMAND_STATUS && !c->body && c->status) {
        if (object_meets_preconditions(a, c, out))
            object_decide_status(a, doc_ref(c->status), EVENT_REPLICAS_OBSERVED, out);
    } else {
        object_decide(w, a, c, now_ms, out);
    }
}
