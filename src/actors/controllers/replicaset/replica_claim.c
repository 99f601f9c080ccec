/* Adopts orphaned pods that a ReplicaSet selects, and releases pods that it no longer selects. This file also sends all
 * commands for existing pods, and tracks them so that each pod has at most one in flight. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "base/mem.h"

enum { RETRY_MS = 100, CLAIMS_PER_TURN = 2000 };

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
    if (p->deletes && r->http < 400 && s->object && s->events_left) {
        s->events_left--;
        recorder_event(replica_recorder(s), s->object, "Normal", "SuccessfulDelete",
                       "Deleted pod: %s", command->name);
    }
    if (p->deletes && result_calls_for_backoff(r) && s->object)
        recorder_event(replica_recorder(s), s->object, "Warning", "FailedDelete",
                       "Error deleting: %s", r->message);
    backoff_note(p->deletes ? &s->delete_backoff : &s->claim_backoff, r, c->now_ms);
    if (!p->deletes && (r->http >= 400 || r->is_futile)) s->may_adopt = true;
    if (s->object && r->http < 400)
        delay_queue_add(&c->queue, &s->queue_item);
    else if (s->object)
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

/* Stores in `out` the pods that the set selects if `matching` is true, or those that it does not select otherwise,
 * oldest first. Pods that are being deleted or have a command in flight are skipped. Returns the number stored. */
static size_t choose_pods(struct replica_set *s, struct map *pods, bool matching,
                          struct object **out)
{
    size_t n = 0;
    struct object *pod;
    for (size_t i = 0; (pod = map_next(pods, &i));)
        if (!pod->deleted_s && selector_matches(s->selector, object_labels(pod)) == matching &&
            !replica_pod_is_busy(s->controller, pod))
            out[n++] = pod;
    pods_sort_by_age(out, n);
    return n;
}

static void claim_each(struct replica_set *s, struct map *pods, bool adopt)
{
    mem_auto struct object **chosen = mem_alloc((pods->count + 1) * sizeof(struct object *));
    size_t n = choose_pods(s, pods, adopt, chosen);
    if (n > CLAIMS_PER_TURN) {
        n = CLAIMS_PER_TURN;
        s->may_adopt |= adopt;
    }
    for (size_t i = 0; i < n; i++) {
        struct command *c = command_claim(chosen[i], replica_user(s), s->selector_revision);
        c->body = adopt ? body_with_controller(chosen[i]->body, s->object)
                        : body_without_owner(chosen[i]->body, s->object);
        replica_send(s, chosen[i], c);
    }
}

void replica_claim_pods(struct replica_set *s)
{
    if (s->object->deleted_s || !s->selector || replica_in_backoff(s, &s->claim_backoff)) return;
    if (s->may_adopt) {
        s->may_adopt = false;
        claim_each(s, &s->ns->orphans, true);
    }
    if (s->unselected) claim_each(s, &s->pods, false);
}
