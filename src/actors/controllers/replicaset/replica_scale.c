/* Scales a ReplicaSet or ReplicationController by creating missing pods and deleting surplus ones. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pod_template.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "base/mem.h"

enum { EVENTS_PER_BURST = 10 };

static int64_t wanted_replicas(const struct replica_set *s)
{
    int64_t n = mp_i64(doc_path(s->object->body, "spec.replicas"), 1);
    return n < 0 ? 0 : n;
}

/* Records why pods cannot be created, or clears the failure if `why` is NULL. */
static void set_failure(struct replica_set *s, const char *why)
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
        set_failure(s, r->message);
        if (s->object)
            recorder_event(replica_recorder(s), s->object, "Warning", "FailedCreate",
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
        set_failure(s, NULL);
        if (s->object && s->events_left) {
            s->events_left--;
            recorder_event(replica_recorder(s), s->object, "Normal", "SuccessfulCreate",
                           "Created pod: %s", command->name);
        }
    }
    /* A rejection may arrive synchronously, while the set is being processed. The delay keeps the retry out of the same
     * turn. */
    if (s->object && r->http >= 400)
        delay_queue_add_at(&s->controller->queue, &s->queue_item, s->controller->now_ms + 1);
    else if (s->object)
        delay_queue_add(&s->controller->queue, &s->queue_item);
    replica_set_release(s);
}

static void create_one(struct replica_set *s, struct str prefix)
{
    struct replica_controller *c = s->controller;
    char name[80];
    body_generate_name(c->system, prefix, name, sizeof name);
    struct command *command =
        command_new(COMMAND_CREATE, kind_pod, s->ns->name, str_of(name), replica_user(s));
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
    if (s->template_of == s->object->body && s->pod_body->interned) return;
    doc_unref(s->template_of);
    doc_unref(s->pod_body);
    s->template_of = doc_ref(s->object->body);
    struct doc *body =
        pod_template_body(s->object, doc_path(s->object->body, "spec.template"), &s->pod_node);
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
    while (sent < n && s->object && c->now_ms >= s->next_create_ms) {
        create_one(s, prefix);
        sent++;
    }
    doc_unref(body);
    if (sent < missing) delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + 1);
    return sent;
}

void replica_forget_victims(struct replica_set *s)
{
    mem_free(s->victims);
    s->victims = NULL;
    s->victim_count = s->victim_at = 0;
}

/* Chooses all pods to delete with a single sort. They are then deleted over several turns. */
static void choose_victims(struct replica_set *s, uint64_t extra)
{
    mem_auto struct object **pods = mem_alloc((s->pods.count + 1) * sizeof(struct object *));
    size_t n = 0;
    struct object *pod;
    for (size_t i = 0; (pod = map_next(&s->pods, &i));)
        if (pod_is_active(pod)) pods[n++] = pod;
    pods_rank(pods, n);
    replica_forget_victims(s);
    s->victims = mem_alloc(extra * sizeof *s->victims);
    for (size_t i = 0; i < n && s->victim_count < extra; i++)
        if (!replica_pod_is_busy(s->controller, pods[i]))
            s->victims[s->victim_count++] = pods[i]->id->uid;
}

static unsigned delete_extra(struct replica_set *s, uint64_t extra, unsigned budget)
{
    struct replica_controller *c = s->controller;
    if (replica_in_backoff(s, &s->delete_backoff)) return 0;
    if (s->victim_at == s->victim_count) choose_victims(s, extra);
    unsigned sent = 0;
    while (sent < extra && sent < budget && s->victim_at < s->victim_count) {
        struct uid *victim = &s->victims[s->victim_at++];
        const struct object *pod = map_get(&s->pods, victim, sizeof *victim);
        if (!pod || pod->deleted_s || replica_pod_is_busy(c, pod)) continue;
        replica_send(s, pod, command_on(COMMAND_DELETE, pod, replica_user(s), s->scale_cause));
        sent++;
    }
    if (sent < extra) delay_queue_add_at(&c->queue, &s->queue_item, c->now_ms + 1);
    return sent;
}

/* Creations and deletions are never in flight at the same time. All pending commands therefore move `active` in the
 * same direction, and no pod is created or deleted twice. */
unsigned replica_scale(struct replica_set *s, unsigned budget)
{
    if (s->object->deleted_s || !s->selector || s->claiming) return 0;
    uint64_t wanted = (uint64_t)wanted_replicas(s), active = s->active;
    if (!s->creating && !s->deleting) s->events_left = EVENTS_PER_BURST;
    if (active + s->creating < wanted && !s->deleting)
        return create_missing(s, wanted - active - s->creating, budget);
    if (active > wanted + s->deleting && !s->creating)
        return delete_extra(s, active - wanted - s->deleting, budget);
    if (active <= wanted) replica_forget_victims(s);
    if (active == wanted) set_failure(s, NULL);
    return 0;
}
