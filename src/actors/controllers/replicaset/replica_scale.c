/* Scales a ReplicaSet or ReplicationController by creating missing pods and deleting surplus ones. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "base/mem.h"

enum {
    EVENTS_PER_BURST = 10,
    /* This many pods are handled without a break, so a small set is scaled in one turn. It also keeps no ranking. */
    STEP_PODS = 32,
};

void replica_set_failure(struct replica_set *s, const char *why)
{
    mem_free(s->failure);
    s->failure = why ? mem_strdup(why) : NULL;
    s->tried = true;
}

static void create_failed(struct replica_set *s, const struct result *r)
{
    struct replica_controller *c = s->controller;
    /* The generated name was taken, and the next attempt uses a different one. */
    if (r->http == 409 && !r->is_futile) return;
    s->next_create_ms = c->now_ms + command_backoff_ms(s->failures);
    if (r->http != 429 && r->http != 503 && r->http != 504) {
        /* The codes 429, 503 and 504 do not count as failures, because they are transient and say nothing about the
         * pod. */
        s->failures++;
        replica_set_failure(s, r->message);
        if (s->owner.object)
            recorder_event(replica_recorder(s), s->owner.object, "Warning", "FailedCreate",
                           "Error creating: %s", r->message);
    }
}

static void create_done(struct command *command, const struct result *r)
{
    struct replica_set *s = command->data;
    s->creating--;
    if (r->http >= 400) {
        create_failed(s, r);
    } else {
        s->failures = 0;
        replica_set_failure(s, NULL);
        if (s->owner.object && s->events_left) {
            s->events_left--;
            recorder_event(replica_recorder(s), s->owner.object, "Normal", "SuccessfulCreate",
                           "Created pod: %s", command->name);
        }
    }
    /* A rejection may arrive synchronously, while the set is being processed. The delay keeps the retry out of the same
     * turn. */
    if (s->owner.object && r->http >= 400)
        delay_queue_add_at(&s->controller->queue, &s->queue_item, s->controller->now_ms + 1);
    else if (s->owner.object)
        delay_queue_add(&s->controller->queue, &s->queue_item);
    replica_set_release(s);
}

static void create_one(struct replica_set *s, struct str prefix)
{
    struct replica_controller *c = s->controller;
    char name[80];
    body_generate_name(c->system, prefix, name, sizeof name);
    struct command *command = command_new(COMMAND_CREATE, kind_pod, s->owner.object->id->ns,
                                          str_of(name), replica_user(s));
    command->cause = s->scale_cause;
    command->body = doc_ref(s->pod_body);
    command->node = s->pod_node;
    command->generates_name = true;
    command->done = create_done;
    command->data = s;
    s->creating++;
    system_send(c->system, command);
}

/* Rebuilds s->pod_body, the body that all new pods of the set share, if it is out of date. */
static void update_pod_body(struct replica_set *s)
{
    /* The cached body is no longer interned if the world, and with it all interned documents, has been replaced. */
    if (s->pod_body && s->pod_body->interned) return;
    doc_unref(s->pod_body);
    struct doc *body = pod_template_body(
        s->owner.object, doc_path(s->owner.object->body, "spec.template"), &s->pod_node);
    s->pod_body = docs_intern(&s->controller->world->docs, body);
}

static unsigned create_missing(struct replica_set *s, uint64_t missing, unsigned budget)
{
    struct replica_controller *c = s->controller;
    if (c->now_ms < s->next_create_ms) {
        delay_queue_add_at(&c->queue, &s->queue_item, s->next_create_ms);
        return 0;
    }
    unsigned n = missing < budget ? (unsigned)missing : budget;
    /* After a failure, try one pod at a time until one succeeds. */
    if (s->failures && n > 1) n = 1;
    update_pod_body(s);
    struct doc *body = doc_ref(s->pod_body);
    struct str prefix = mp_str(doc_path(body, "metadata.generateName"));
    unsigned sent = 0;
    while (sent < n && s->owner.object && c->now_ms >= s->next_create_ms) {
        create_one(s, prefix);
        if (++sent % STEP_PODS == 0 && replica_yields(s)) break;
    }
    doc_unref(body);
    s->is_in_burst = sent < missing && !s->failures;
    if (sent < missing) delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + 1);
    return sent;
}

void replica_forget_ranking(struct replica_set *s)
{
    if (s->ranking) pod_ranking_clear(s->ranking);
    mem_free(s->ranking);
    s->ranking = NULL;
    s->ranked_until = 0;
}

/* Ranks the pods that are not ranked yet. Returns false if the turn ended first. */
static bool complete_ranking(struct replica_set *s)
{
    if (!s->ranking) s->ranking = mem_new(struct pod_ranking);
    for (unsigned n = 1;; n++) {
        struct object *pod =
            ident_set_step(&s->owner.members, s->controller->world, &s->ranked_until);
        if (!pod) return true;
        if (pod_is_active(pod)) pod_ranking_put(s->ranking, pod);
        if (n % STEP_PODS == 0 && replica_yields(s)) return false;
    }
}

/* A pod whose deletion is rejected stays taken, so that no other pod is deleted in its place. */
static unsigned delete_extra(struct replica_set *s, uint64_t extra, unsigned budget)
{
    struct replica_controller *c = s->controller;
    if (replica_in_backoff(s, &s->delete_backoff) || !complete_ranking(s)) return 0;
    unsigned sent = 0;
    while (s->ranking->taken < extra && s->deleting < extra && sent < budget) {
        const struct object *pod = pod_ranking_take(s->ranking);
        if (replica_pod_is_busy(c, pod)) continue;
        replica_send(s, pod, command_on(COMMAND_DELETE, pod, replica_user(s), s->scale_cause));
        if (++sent % STEP_PODS == 0 && replica_yields(s)) break;
    }
    s->is_in_burst = s->ranking->taken < extra;
    if (s->is_in_burst || !sent) delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + 1);
    return sent;
}

/* A ranking is also dropped when only rejected deletions are left, so that the next attempt chooses again. */
static bool keeps_ranking(const struct replica_set *s, uint64_t wanted)
{
    if (s->deleting || s->active > wanted + s->ranking->taken) return true;
    return !s->ranking->taken && ident_set_count(&s->owner.members) > STEP_PODS && s->active;
}

/* Creations and deletions are never in flight at the same time. All pending commands therefore move `active` in the
 * same direction, and no pod is created or deleted twice. */
unsigned replica_scale(struct replica_set *s, unsigned budget)
{
    if (s->owner.object->deleted_s || !s->owner.selector || s->claiming) return 0;
    uint64_t wanted = s->replicas < 0 ? 0 : (uint64_t)s->replicas, active = s->active;
    if (!s->creating && !s->deleting && !s->is_in_burst) s->events_left = EVENTS_PER_BURST;
    s->is_in_burst = false;
    if (s->ranking && !keeps_ranking(s, wanted)) replica_forget_ranking(s);
    if (active + s->creating < wanted && !s->deleting)
        return create_missing(s, wanted - active - s->creating, budget);
    if (active > wanted + s->deleting && !s->creating)
        return delete_extra(s, active - wanted, budget);
    if (active == wanted) replica_set_failure(s, NULL);
    return 0;
}
