/* Manages pods that are not bound yet: which group of the queue they are in, and on which node they reserve
 * capacity. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/controller.h"
#include "actors/scheduler/pods/volumes.h"
#include "proto/scalar/timefmt.h"

#include <assert.h>

static struct resident pending_resident(struct scheduler *s, const struct pending *p,
                                        enum resident_state state)
{
    return (struct resident){.order = p->order,
                             .pod = placer_view(&s->placer, p->ns, p->body),
                             .start_s = NOT_STARTED,
                             .state = (uint8_t)state};
}

struct object *pending_object(struct scheduler *s, const struct pending *p)
{
    struct actor *a = world_by_uid(system_world(s->system), &p->uid);
    assert(a && a->object); /* A removed pod leaves the queue immediately. */
    return a->object;
}

const struct pod_view *pending_view(struct scheduler *s, const struct pending *p)
{
    return p->devices ? &p->devices->view : pending_view_without_devices(s, p);
}

static struct pod_group_id pending_group_id(struct scheduler *s, const struct pending *p)
{
    const struct pod_view *pod = pending_view(s, p);
    return (struct pod_group_id){placer_class(&s->placer, pod), pod->priority, p->nominated};
}

void pending_regroup(struct scheduler *s, struct pending *p)
{
    struct pod_group_id id = pending_group_id(s, p);
    queue_leave(&s->queue, p);
    queue_enter(&s->queue, p, &id);
}

struct volume_source pending_volume_source(struct scheduler *s)
{
    return (struct volume_source){.world = system_world(s->system),
                                  .index = &s->volumes,
                                  .drivers = &s->drivers,
                                  .users = system_claim_users(s->system),
                                  .queue = &s->queue,
                                  .now_ms = controller_now_ms(s->system)};
}

/* Looks up the pod's claims and volumes, which restrict the nodes on which it can run. */
static void pending_find_volumes(struct scheduler *s, struct pending *p)
{
    const struct pod_view *view = placer_view(&s->placer, p->ns, p->body);
    pod_with_claims_free(p->with_claims);
    p->with_claims = NULL;
    if (!view->claims) return;
    struct volume_source from = pending_volume_source(s);
    p->with_claims = pod_with_claims_new(&from, pending_object(s, p), view);
}

void pod_count_volumes(struct scheduler *s, istr node, istr ns, struct str name, struct doc *body,
                       int sign)
{
    if (driver_index_use(&s->drivers, node, ns, name, doc_path(body, "spec"), sign))
        node_table_renew(&s->placer.nodes, node);
}

void pending_assume(struct scheduler *s, struct pending *p, istr node)
{
    assert(!p->group && !p->assumed && !p->nominated);
    struct resident one = pending_resident(s, p, RESIDENT_UNEVICTABLE);
    preemption_add(&s->preemption, node, &one);
    p->assumed = node;
    s->queue.assumed_with_claims += p->with_claims != NULL;
    if (p->with_claims) pod_count_volumes(s, node, p->ns, str_of(p->with_claims->name), p->body, 1);
}

void pending_unassume(struct scheduler *s, struct pending *p)
{
    if (!p->assumed) return;
    devices_release(p);
    struct resident like = pending_resident(s, p, RESIDENT_UNEVICTABLE);
    preemption_remove(&s->preemption, p->assumed, &like);
    if (p->with_claims)
        pod_count_volumes(s, p->assumed, p->ns, str_of(p->with_claims->name), p->body, -1);
    p->assumed = NULL;
    s->queue.assumed_with_claims -= p->with_claims != NULL;
    s->helped = true;
}

void pending_nominate(struct scheduler *s, struct pending *p, istr node)
{
    assert(!p->group && !p->assumed && !p->nominated);
    struct resident one = pending_resident(s, p, RESIDENT_NOMINATED);
    preemption_add(&s->preemption, node, &one);
    p->nominated = node;
}

void pending_unnominate(struct scheduler *s, struct pending *p)
{
    if (!p->nominated) return;
    assert(!p->group);
    devices_release(p);
    struct resident like = pending_resident(s, p, RESIDENT_NOMINATED);
    preemption_remove(&s->preemption, p->nominated, &like);
    p->nominated = NULL;
    s->helped = true;
}

static istr nominated_node(const struct object *pod)
{
    struct str node = mp_str(status_path(pod->status, "nominatedNodeName"));
    return node.n ? istr_get(node) : NULL;
}

static void pending_enter_for(struct scheduler *s, struct pending *p, const struct object *pod,
                              istr node)
{
    struct doc *before = p->body;
    p->body = doc_ref(pod->body);
    doc_unref(before);
    pending_find_volumes(s, p);
    pending_find_devices(s, p);
    if (node) pending_nominate(s, p, node);
    if (node) devices_hold(s, p, node);
    /* The pod must not join a blocked group, where it would be reported at once. */
    if (node || !pending_awaits_claim(s, p)) pending_regroup(s, p);
}

void pending_enter(struct scheduler *s, struct pending *p, const struct object *pod)
{
    pending_enter_for(s, p, pod, p->nominations_sent ? NULL : nominated_node(pod));
}

void pending_follow(struct scheduler *s, struct pending *p, const struct object *pod)
{
    /* An assumed pod remains counted with the body that it had when its node was chosen. */
    if (p->assumed) return;
    istr node = p->nominations_sent ? p->nominated : nominated_node(pod);
    if (p->body == pod->body && p->nominated == node) {
        /* The status has the names of the claims that are generated from templates. */
        if (p->devices && !node) pending_devices_changed(s, p);
        return;
    }
    if (p->body != pod->body) p->rewrites = 0;
    queue_leave(&s->queue, p);
    pending_unnominate(s, p);
    pending_enter_for(s, p, pod, node);
    s->helped = true;
}

bool pending_reevaluate(struct scheduler *s, struct pending *p)
{
    if (p->nominated) return false;
    if (p->with_claims) pending_find_volumes(s, p);
    /* A DeviceClass may have begun to provide one of the pod's extended resources. */
    if (p->devices || pending_view(s, p)->extended.count) pending_find_devices(s, p);
    if (pending_awaits_claim(s, p)) return true;
    struct pod_group_id id = pending_group_id(s, p);
    if (digest_equal(&id.shape, &p->group->id.shape)) return false;
    pending_regroup(s, p);
    return true;
}

void pending_claim_changed(struct scheduler *s, const struct object *claim)
{
    const struct claim_user *user =
        claim_users_from(system_claim_users(s->system), claim->id->ns, object_name(claim), STR(""));
    for (; user && !user->node; user = claim_users_next(user)) {
        struct pending *p = queue_find(&s->queue, &user->pod->object->id->uid);
        if (p && p->group && p->with_claims && p->with_claims->volumes.problem)
            pending_reevaluate(s, p);
    }
}

void pod_start_forget(struct scheduler *s)
{
    doc_unref(s->start.form);
    s->start.form = NULL;
}

static struct mp start_field(struct scheduler *s, struct object_status status)
{
    if (!s->subscriber.behind || !status.form) return status_path(status, "startTime");
    if (s->start.form != status.form) {
        pod_start_forget(s);
        s->start.form = doc_ref(status.form);
        s->start.field = doc_path(status.form, "startTime");
    }
    return status_value(status, s->start.field);
}

static uint32_t start_of(struct scheduler *s, const struct object *pod)
{
    int64_t us;
    struct str start = mp_str(start_field(s, pod->status));
    if (!start.n || !time_parse(start, &us)) return NOT_STARTED;
    return us < 0 ? 0 : us / 1000000 < NOT_STARTED ? (uint32_t)(us / 1000000) : NOT_STARTED;
}

struct resident pod_resident(struct scheduler *s, const struct object *pod)
{
    enum resident_state state = !pod->deleted_s ? RESIDENT_RUNNING
                                : pod->grace_s  ? RESIDENT_TERMINATING
                                                : RESIDENT_UNEVICTABLE;
    return (struct resident){.order = pod->id->created_revision,
                             .pod = pod_views_get_bound(&s->placer.views, pod),
                             .start_s = start_of(s, pod),
                             .state = (uint8_t)state};
}
