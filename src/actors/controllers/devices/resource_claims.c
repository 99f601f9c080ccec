/* The resource claim controller. It generates the claims of pods from their templates, reserves allocated claims for
 * pods that bypass the scheduler, and releases the claims of pods that are done (claim_release.h).
 *
 * Its work items are pods, claims, and the wait lists of claims and templates, which have no namespace. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/wait_lists.h"
#include "actors/controllers/devices/claim_release.h"
#include "actors/controllers/devices/generated_claim.h"
#include "base/mem.h"

#define CREATION_FAILED "FailedResourceClaimCreation"
/* The limit ends the creations if a webhook removes the owner from each new claim. */
enum { NAME_ATTEMPTS = 8, NAMES_TAKEN_RETRY_MS = 60000 };

struct resource_claims {
    struct reconciler reconciler;
    struct recorder *recorder;
    /* The pods that wait for a template to exist, or for a claim that they can reserve, by "namespace/name". */
    struct wait_lists waiting;
    bool has_scanned_pods;
};

static struct resource_claims *resource_claims_of(struct reconciler *r)
{
    return container_of(r, struct resource_claims, reconciler);
}

static void pod_wait_for(struct resource_claims *c, const struct object *pod, struct str name)
{
    mem_auto char *key = mem_printf("%s/%.*s", pod->id->ns, STR_ARGS(name));
    wait_lists_add(&c->waiting, str_of(key), pod);
}

static void wake_waiting_pods(struct resource_claims *c, const struct object *o)
{
    if (!c->waiting.by_uid.count) return;
    mem_auto char *key = mem_printf("%s/%s", o->id->ns, o->id->name);
    wait_lists_offer(&c->waiting, str_of(key), &c->reconciler.queue, o->id->kind, o->revision);
}

/* --- pods --- */

/* Returns whether the creation is already in the next log entry, rather than refused or waiting for admission. */
static bool create_from_template(struct resource_claims *c, struct work_item *item,
                                 const struct object *pod, const struct pod_claim *entry,
                                 const char *name)
{
    struct world *w = c->reconciler.world;
    const struct object *template =
        world_get(w, kind_resourceclaimtemplate, item->ns, entry->template);
    if (!template) {
        recorder_event(c->recorder, pod, "Warning", CREATION_FAILED,
                       "PodResourceClaim %.*s: resource claim template \"%.*s\": "
                       "resourceclaimtemplate.resource.k8s.io \"%.*s\" not found",
                       STR_ARGS(entry->name), STR_ARGS(entry->template), STR_ARGS(entry->template));
        pod_wait_for(c, pod, entry->template);
        return false;
    }
    struct command *create =
        work_item_create(item, kind_resourceclaim, item->ns, str_of(name),
                         generated_claim_body(pod, entry->name, name, template));
    create->status = doc_empty();
    work_item_send(item, create);
    const struct actor *a = world_actor(w, kind_resourceclaim, item->ns, str_of(name));
    return a && a->persisting;
}

/* Finds or creates the entry's claim. Returns whether the pod's status can name it now. */
static bool generate_claim(struct resource_claims *c, struct work_item *item,
                           const struct object *pod, const struct pod_claim *entry,
                           char name[GENERATED_CLAIM_NAME])
{
    for (unsigned attempt = 0; attempt < NAME_ATTEMPTS; attempt++) {
        generated_claim_name(pod, entry->name, (uint8_t)attempt, name);
        const struct actor *a =
            world_actor(c->reconciler.world, kind_resourceclaim, item->ns, str_of(name));
        if (!a) return create_from_template(c, item, pod, entry, name);
        if (a->object && generated_claim_is_for(a->object, pod, entry->name)) return true;
    }
    recorder_event(c->recorder, pod, "Warning", CREATION_FAILED,
                   "PodResourceClaim %.*s: ResourceClaim %s and others exist, but the pod does not "
                   "own them; delete them, and check that no webhook changes their owner",
                   STR_ARGS(entry->name), name);
    work_item_poll_at(item, item->queue->now_ms + NAMES_TAKEN_RETRY_MS);
    return false;
}

/* Returns whether the pod already has all its claims. New claims and the status usually share one log entry. */
static bool generate_claims(struct resource_claims *c, struct work_item *item,
                            const struct object *pod)
{
    struct doc *status = NULL;
    bool is_complete = true;
    for (struct pod_claim entry = pod_claims(pod); pod_claim_next(&entry);) {
        char name[GENERATED_CLAIM_NAME];
        if (!entry.template.n) continue;
        const struct object *claim =
            entry.claim.n
                ? world_get(c->reconciler.world, kind_resourceclaim, item->ns, entry.claim)
                : NULL;
        if (claim && resource_claim_is_owned_by(claim, pod)) continue;
        is_complete = false;
        if (generate_claim(c, item, pod, &entry, name) && !str_is(entry.claim, name))
            status = pod_status_with_claim(status ? status : status_whole(pod->status), entry.name,
                                           name);
        if (work_item_has_sent(item) && work_item_yields(item)) break;
    }
    if (!status) return is_complete;
    struct command *command = command_on_version(COMMAND_STATUS, pod, item->queue->user, 0);
    command->status = status;
    work_item_send(item, command);
    return false;
}

/* Only a scheduler allocates, so a pod with a preset node can merely join an existing allocation. */
static void reserve_claims(struct resource_claims *c, struct work_item *item,
                           const struct object *pod)
{
    for (struct pod_claim entry = pod_claims(pod); pod_claim_next(&entry);) {
        const struct object *claim =
            world_get(c->reconciler.world, kind_resourceclaim, item->ns, entry.claim);
        if (entry.is_extended || (claim && resource_claim_is_reserved_for(claim, pod))) continue;
        if (!claim || claim->deleted_s || !resource_claim_is_allocated(claim) ||
            status_path(claim->status, "reservedFor").count >= RESERVED_FOR_MAX) {
            pod_wait_for(c, pod, entry.claim);
            continue;
        }
        struct command *command = command_on_version(COMMAND_STATUS, claim, item->queue->user, 0);
        command->status = claim_status_with_consumer(status_whole(claim->status), pod->id);
        work_item_send(item, command);
    }
}

static bool pod_needs_claims(const struct object *pod)
{
    return pod && pod_body_has_resource_claims(pod->body) && !pod->deleted_s &&
           !pod_is_done_with_claims(pod);
}

static void resource_claims_reconcile(struct reconciler *r, struct work_item *item)
{
    struct resource_claims *c = resource_claims_of(r);
    if (!item->ns) {
        wait_lists_wake_next(&c->waiting, item);
        return;
    }
    const struct object *o = world_get(r->world, item->kind, item->ns, work_item_name(item));
    if (o && item->kind == kind_resourceclaim)
        claim_release(item, r->world, o);
    else if (pod_needs_claims(o) && generate_claims(c, item, o) && o->node)
        reserve_claims(c, item, o);
}

static void resource_claims_answered(struct reconciler *r, struct work_item *item,
                                     const struct command *command, const struct result *result)
{
    if (command->op != COMMAND_CREATE || result->http < 400 || result->http == 409) return;
    const struct object *pod = world_get(r->world, kind_pod, item->ns, work_item_name(item));
    struct str entry =
        mp_str(mp_get(doc_path(command->body, "metadata.annotations"), POD_CLAIM_ANNOTATION));
    if (pod)
        recorder_event(resource_claims_of(r)->recorder, pod, "Warning", CREATION_FAILED,
                       "PodResourceClaim %.*s: create ResourceClaim %s: %s", STR_ARGS(entry),
                       command->name, result->message);
}

/* --- changes --- */

static void queue_pod_with_claims(struct work_queue *q, const struct object *pod, uint64_t cause)
{
    if (pod_needs_claims(pod)) work_queue_add(q, kind_pod, pod->id->ns, object_name(pod), cause);
}

/* Nothing can be done for any pod until there is a claim or a template, so most clusters never pay for this scan. */
static void scan_pods_once(struct reconciler *r)
{
    struct resource_claims *c = resource_claims_of(r);
    if (c->has_scanned_pods || !(world_count(r->world, kind_resourceclaim) ||
                                 world_count(r->world, kind_resourceclaimtemplate)))
        return;
    c->has_scanned_pods = true;
    work_queue_scan(&r->queue, kind_pod, NULL, queue_pod_with_claims, 0);
}

static void claimant_changed(struct reconciler *r, const struct change *change)
{
    const struct object *pod = change_object(change);
    /* Without entries, a pod can still have a claim for extended resources. */
    if (!pod_body_has_resource_claims(pod->body) && !world_count(r->world, kind_resourceclaim))
        return;
    queue_pod_with_claims(&r->queue, change->after, change->revision);
    if (change->after && !pod_is_done_with_claims(pod)) return;
    wait_lists_remove(&resource_claims_of(r)->waiting, pod);
    for (struct pod_claim entry = pod_claims(pod); pod_claim_next(&entry);)
        if (entry.claim.n)
            work_queue_add(&r->queue, kind_resourceclaim, pod->id->ns, entry.claim,
                           change->revision);
}

/* Queues the pods from which somebody else may have taken their claim or their reservation. */
static void queue_former_users(struct reconciler *r, const struct change *change)
{
    const struct object *was = change->before, *is = change->after;
    struct mp owner = claim_owning_pod(was), consumers = status_path(was->status, "reservedFor");
    istr ns = was->id->ns;
    if (owner.type == MP_MAP && (!is || !str_eq(owner.raw, claim_owning_pod(is).raw)))
        queue_pod_with_claims(&r->queue, claim_live_pod(r->world, ns, owner), change->revision);
    if (str_is(change->txn->user, r->queue.user) ||
        (is && status_path(is->status, "reservedFor").count >= consumers.count))
        return;
    mp_each(it, consumers)
        queue_pod_with_claims(&r->queue, claim_live_pod(r->world, ns, it.value), change->revision);
}

static void resource_claims_changed(struct reconciler *r, const struct change *change)
{
    const struct object *o = change_object(change);
    const struct kind *kind = o->id->kind;
    if (kind == kind_pod) claimant_changed(r, change);
    if (kind != kind_resourceclaim && kind != kind_resourceclaimtemplate) return;
    scan_pods_once(r);
    if (change->after) wake_waiting_pods(resource_claims_of(r), o);
    if (kind != kind_resourceclaim) return;
    if (change->after) work_queue_add(&r->queue, kind, o->id->ns, object_name(o), change->revision);
    if (change->before) queue_former_users(r, change);
}

static void resource_claims_add_all(struct reconciler *r)
{
    resource_claims_of(r)->has_scanned_pods = false;
    scan_pods_once(r);
    work_queue_add_all(&r->queue, kind_resourceclaim);
}

static void resource_claims_restored(struct reconciler *r)
{
    wait_lists_clear(&resource_claims_of(r)->waiting);
}

static void resource_claims_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    resource_claims_of(r)->recorder = recorder_new(r->system, "resource_claim", r->queue.user);
}

static void resource_claims_free(struct reconciler *r)
{
    resource_claims_restored(r);
    recorder_free(resource_claims_of(r)->recorder);
}

static const struct reconciler_type resource_claims_type = {
    .name = "resource_claim",
    .user = "system:serviceaccount:kube-system:resource-claim-controller",
    .size = sizeof(struct resource_claims),
    .respects_budget = true,
    .init = resource_claims_init,
    .free = resource_claims_free,
    .changed = resource_claims_changed,
    .restored = resource_claims_restored,
    .add_all = resource_claims_add_all,
    .reconcile = resource_claims_reconcile,
    .answered = resource_claims_answered};
const struct controller resource_claims_controller = {.duties = {"resource-claim"},
                                                      .reconciler = &resource_claims_type};
