/* Writes the claim through which an assumed pod gets extended resources on its node, and names it in the pod's status.
 * The claim's name follows from the pod, so a claim that an interrupted attempt has left is found, and used or
 * replaced. The pod holds its devices meanwhile, and the claim is allocated like any other afterward. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/commands.h"
#include "kube/devices/extended_claim.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod_claims.h"

/* A deletion and a creation are enough, unless admission changes what is written. */
enum { CLAIM_ROUNDS_MAX = 3 };

struct claim_round {
    struct scheduler *scheduler;
    uint64_t generation;
    struct uid pod;
    unsigned unanswered;
    struct result refusal; /* Its code is 0 while no command has been rejected. */
};

static void round_leave(struct claim_round *round)
{
    if (--round->unanswered) return;
    struct scheduler *s = round->scheduler;
    struct pending *p =
        round->generation == s->devices.generation ? queue_find(&s->queue, &round->pod) : NULL;
    if (p && result_calls_for_backoff(&round->refusal))
        recorder_event(s->recorder, pending_object(s, p), "Warning", "FailedScheduling",
                       "create claim for extended resources: %s", round->refusal.message);
    if (round->refusal.http) {
        pod_binding_refused(s, p, &round->refusal);
    } else if (p && p->assumed) {
        p->due_ms = 0;
        list_push(s->queue.claiming.next, &p->claiming); /* Insert at the front of the list. */
    }
    mem_free(round);
}

static void round_answered(struct command *c, const struct result *r)
{
    struct claim_round *round = c->data;
    if (r->http >= 400 && !round->refusal.http) round->refusal = *r;
    round_leave(round);
}

static void round_send(struct claim_round *round, struct command *c)
{
    round->unanswered++;
    c->done = round_answered;
    c->data = round;
    system_send(round->scheduler->system, c);
}

static struct command *claim_creation(struct scheduler *s, const struct object *pod,
                                      struct str name, const struct buf *spec)
{
    struct command *c = command_new(COMMAND_CREATE, kind_resourceclaim, pod->id->ns, name, s->who);
    c->cause = pod->id->created_revision;
    c->status = doc_empty();
    c->body = RECORD_DOC(
        FIELD_MAP("metadata",
                  FIELD_MAP("annotations", FIELD_TEXT(EXTENDED_CLAIM_ANNOTATION, "true")),
                  FIELD_ARRAY("ownerReferences", FIELD_CLAIM_OWNER(pod))),
        FIELD_VALUE("spec", spec));
    return c;
}

/* Returns the update that makes the pod's status describe the variant, or NULL if it does. */
static struct command *status_update(struct scheduler *s, const struct object *pod, struct str name,
                                     const struct claim_variant *wanted)
{
    struct mp now = status_path(pod->status, EXTENDED_CLAIM_STATUS);
    if (wanted->spec.len ? mp_same(mp_get(now, "requestMappings"), mp_read_buf(&wanted->mappings))
                         : now.type == MP_END)
        return NULL;
    struct command *c = command_on_version(COMMAND_STATUS, pod, s->who, pod->id->created_revision);
    c->status = replace_field(status_whole(pod->status),
                              wanted->spec.len
                                  ? FIELD_MAP(EXTENDED_CLAIM_STATUS,
                                              FIELD_VALUE("requestMappings", &wanted->mappings),
                                              FIELD_TEXT("resourceClaimName", name))
                                  : FIELD_REMOVED(EXTENDED_CLAIM_STATUS));
    return c;
}

/* Returns why the claim, which may be NULL, cannot be written now, or NULL. */
static const char *claim_obstacle(const struct pending *p, const struct object *claim, bool is_own)
{
    if (claim && !is_own) return "exists, but the pod does not own it; delete it";
    if (claim && claim->deleted_s) return "is being deleted";
    return p->claim_rounds < CLAIM_ROUNDS_MAX
               ? NULL
               : "or the pod's status is not stored as written; check webhooks and policies";
}

bool extended_claim_prepare(struct scheduler *s, struct pending *p)
{
    const struct node_table *t = &s->placer.nodes;
    const struct claim_variant *wanted = class_resources_on(
        p->devices->classes, &t->rows[node_table_index(t, p->assumed)].extended_allocatable);
    const struct object *pod = pending_object(s, p);
    char space[GENERATED_CLAIM_NAME];
    struct str name = extended_claim_name(pod, space);
    const struct object *claim =
        world_get(system_world(s->system), kind_resourceclaim, p->ns, name);
    bool is_own = claim && resource_claim_is_owned_by(claim, pod);
    if (!wanted->spec.len && (!is_own || claim->deleted_s)) claim = NULL;
    bool suits = wanted->spec.len ? is_own && !claim->deleted_s &&
                                        extended_claim_has_requests(doc_path(claim->body, "spec"),
                                                                    mp_read_buf(&wanted->spec))
                                  : !claim;
    struct command *update = status_update(s, pod, name, wanted);
    if (suits && !update) return true;

    struct claim_round *round = mem_new(struct claim_round);
    *round = (struct claim_round){
        .scheduler = s, .generation = s->devices.generation, .pod = p->uid, .unanswered = 1};
    const char *obstacle = claim_obstacle(p, claim, is_own);
    p->claim_rounds++;
    if (obstacle)
        result_refuse(&round->refusal, 403, "Forbidden", "ResourceClaim %.*s %s", STR_ARGS(name),
                      obstacle);
    else if (!suits)
        round_send(round, claim ? command_on_version(COMMAND_DELETE, claim, s->who, p->order)
                                : claim_creation(s, pod, name, &wanted->spec));
    /* The status keeps the name of an unsuitable claim until that is gone. */
    if (update && !round->refusal.http && (suits || !claim))
        round_send(round, update);
    else
        command_free(update);
    round_leave(round);
    return false;
}
