#include "actors/controllers/common/pod_failure.h"

#include "actors/controllers/common/commands.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"
#include "proto/object/unschedulable.h"

void pod_mark_failed(struct work_item *item, const struct object *pod)
{
    if (pod_is_finished(pod)) return;
    struct command *c = command_on_version(COMMAND_STATUS, pod, item->queue->user, pod->revision);
    c->status = replace_field(status_whole(pod->status), FIELD_TEXT("phase", "Failed"));
    c->status = replace_field(c->status, FIELD_INT("observedGeneration", object_generation(pod)));
    /* The condition was set just before the deletion, which has increased the generation. */
    if (pod->deleted_s && status_condition_is_true(pod->status, "DisruptionTarget"))
        c->status =
            status_observe_condition(c->status, "DisruptionTarget", object_generation(pod) - 1);
    work_item_send(item, c);
}
