/* Adopts orphaned pods that a ReplicaSet selects, and releases pods that it no longer selects. This file also sends all
 * commands for existing pods, and tracks them so that each pod has at most one in flight. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "base/mem.h"

enum { RETRY_MS = 100 };

bool replica_pod_is_busy(const struct replica_controller *c, const struct object *pod)
{
    return map_get(&c->commands, &pod->id->uid, sizeof pod->id->uid) != NULL;
}

bool replica_in_backoff(struct replica_set *s, const struct replica_backoff *b)
{
    struct replica_controller *c = s->controller;
    if (c->now_ms >= b->until_ms) return false;
    delay_queue_add_at(&c->queue, &s->queue_item, b->until_ms);
    return true;
}

static void backoff_note(struct replica_backoff *b, const struct result *r, uint64_t now_ms)
{
    if (now_ms < b->until_ms) return;
    if (result_calls_for_backoff(r))
        b->until_ms = now_ms + command_backoff_ms(++b->refusals);
    else if (r->http < 400)
        b->refusals = 0;
}

static void on_answer(struct command *command, const struct result *r)
{
    struct pod_command *p = command->data;
    struct replica_set *s = p->set;
    struct replica_controller *c = s->controller;
    map_del(&c->commands, &p->pod, sizeof p->pod);
    if (p->deletes)
        s->deleting--;
    else
        s->claiming--;
    if (p->deletes && r->http < 400 && s->owner.object && s->events_left) {
        s->events_left--;
        recorder_event(replica_recorder(s), s->owner.object, "Normal", "SuccessfulDelete",
                       "Deleted pod: %s", command->name);
    }
    if (p->deletes && result_calls_for_backoff(r) && s->owner.object) {
        replica_set_failure(s, r->message);
        recorder_event(replica_recorder(s), s->owner.object, "Warning", "FailedDelete",
                       "Error deleting: %s", r->message);
    }
    backoff_note(p->deletes ? &s->delete_backoff : &s->claim_backoff, r, c->now_ms);
    s->has_claim_conflict |= !p->deletes && r->http == 409 && !r->is_futile;
    if (s->owner.object && r->http < 400)
        delay_queue_add(&c->queue, &s->queue_item);
    else if (s->owner.object)
        delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + RETRY_MS);
    mem_free(p);
    replica_set_release(s);
}

void replica_send(struct replica_set *s, const struct object *pod, struct command *command)
{
    struct pod_command *p = mem_new(struct pod_command);
    p->pod = pod->id->uid;
    p->set = s;
    p->deletes = command->op == COMMAND_DELETE;
    if (p->deletes)
        s->deleting++;
    else
        s->claiming++;
    map_put(&s->controller->commands, &p->pod, sizeof p->pod, p);
    command->done = on_answer;
    command->data = p;
    system_send(s->controller->system, command);
}

bool replica_claim_pods(struct replica_set *s)
{
    struct replica_controller *c = s->controller;
    if (!adopter_has_work(&s->owner) || s->claiming || replica_in_backoff(s, &s->claim_backoff))
        return true;
    for (struct adoption_step step; adopter_step(&c->adoption, &s->owner, &step);) {
        const struct object *pod = step.object;
        if (pod && !replica_pod_is_busy(c, pod)) {
            struct command *command =
                command_claim(pod, replica_user(s), s->owner.selector_revision);
            command->body = step.adopts ? body_with_controller(pod->body, s->owner.object)
                                        : body_without_owner(pod->body, s->owner.object);
            replica_send(s, pod, command);
        }
        if (replica_yields(s)) return false;
    }
    if (adopter_has_work(&s->owner))
        delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + RETRY_MS);
    /* The set must not create a pod in place of one whose adoption has met a conflict earlier in this pass. */
    bool repeats = s->has_claim_conflict;
    s->has_claim_conflict = false;
    if (repeats) delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + 1);
    return !repeats || s->claiming;
}
