/* Computes and writes the status of a ReplicaSet or ReplicationController. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "actors/system/pace.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

/* Lists the set's existing conditions, adding ReplicaFailure while pods cannot be created or deleted, and dropping it
 * once this leader has seen the failure end. An existing ReplicaFailure keeps the message of the first failure. */
static void list_conditions(const struct replica_set *s, struct record_list *list)
{
    bool has_failure = false;
    struct mp conditions = status_path(s->owner.object->status, "conditions");
    mp_each(it, conditions) {
        bool failure = mp_is(mp_get(it.value, "type"), "ReplicaFailure");
        if (failure && s->tried && !s->failure) continue;
        has_failure |= failure;
        record_list_add(list, FIELD_VALUE(NULL, it.value));
    }
    if (!s->failure || has_failure) return;
    record_list_add(
        list,
        RECORD(FIELD_TEXT("type", "ReplicaFailure"), FIELD_TEXT("status", "True"),
               FIELD_TIME("lastTransitionTime", controller_wall_s(s->controller->system)),
               FIELD_TEXT("reason", s->active > s->replicas ? "FailedDelete" : "FailedCreate"),
               FIELD_TEXT("message", s->failure)));
}

static struct doc *status_now(struct replica_set *s)
{
    record_list_auto struct record_list conditions = {0};
    uint32_t available = s->ready - (uint32_t)ident_set_count(&s->maturing);
    list_conditions(s, &conditions);
    return RECORD_DOC(FIELD_INT("replicas", s->active),
                      OMIT_EMPTY(FIELD_INT("fullyLabeledReplicas", s->labeled)),
                      OMIT_EMPTY(FIELD_INT("readyReplicas", s->ready)),
                      OMIT_EMPTY(FIELD_INT("availableReplicas", available)),
                      FIELD_IF(!replica_is_rc(s), FIELD_INT("terminatingReplicas", s->ending)),
                      FIELD_INT("observedGeneration", s->owner.object->generation),
                      OMIT_EMPTY(FIELD_LIST("conditions", &conditions)));
}

static void on_answer(struct command *command, const struct result *r)
{
    struct replica_set *s = command->data;
    struct replica_controller *c = s->controller;
    s->status_in_flight = false;
    s->status_refusals = result_calls_for_backoff(r) ? s->status_refusals + 1 : 0;
    if (s->status_refusals) s->next_status_ms = c->now_ms + command_backoff_ms(s->status_refusals);
    if (s->owner.object && r->http < 400)
        delay_queue_add(&c->queue, &s->queue_item);
    else if (s->owner.object)
        delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + 1000);
    replica_set_release(s);
}

static bool is_settled(const struct replica_set *s)
{
    return s->active == s->replicas && s->ready == s->active;
}

/* Returns the earliest time at which the status may be written. Under load, a change of the spec gets one status if the
 * pods follow it quickly. That delay is safe, because a rollout takes no step before the generation is observed. */
static uint64_t status_due_ms(struct replica_set *s)
{
    struct replica_controller *c = s->controller;
    const struct object *o = s->owner.object;
    if (s->status_refusals ||
        mp_i64(status_path(o->status, "observedGeneration"), 0) >= o->generation)
        return s->next_status_ms;
    if (is_settled(s)) return s->held_until_ms ? 0 : s->next_status_ms;
    return pace_holds(c->system, &s->held_until_ms, c->now_ms) ? s->held_until_ms
                                                               : s->next_status_ms;
}

void replica_write_status(struct replica_set *s)
{
    struct replica_controller *c = s->controller;
    if (s->status_in_flight) return;
    uint64_t due_ms = status_due_ms(s);
    if (c->now_ms < due_ms) {
        delay_queue_add_at(&c->queue, &s->queue_item, due_ms);
        return;
    }
    s->held_until_ms = 0;
    struct doc *status = status_now(s);
    if (status_same(s->owner.object->status, status)) {
        doc_unref(status);
        return;
    }
    struct command *command =
        command_on(COMMAND_STATUS, s->owner.object, replica_user(s), s->cause);
    command->status = status;
    command->done = on_answer;
    command->data = s;
    s->status_in_flight = true;
    s->next_status_ms =
        pace_next_write(c->system, &s->rested_ms, c->times.status_every_ms, c->now_ms);
    system_send(c->system, command);
}
